// One entry of the log, in memory.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"

namespace cc::consensus {

// The numbers are used on disk.
enum class EntryKind : std::uint16_t {
  command = 1,     // has a frame: entry_frame.h
  barrier = 2,     // the empty entry of a new leader
  membership = 3,  // MemberList::encode(), written without raft-rs: the initial members, or those after a recovery
};

// Copies share the bytes.
struct Entry {
  Term term = 0;
  EntryKind kind = EntryKind::command;
  std::string_view bytes;  // a multiple of eight bytes
  std::shared_ptr<const void> bytes_owner;
};

// The state up to an index, which a snapshot replaces.
struct SnapshotMetadata {
  Index index = 0;
  Term term = 0;
  MemberList members;  // the latest list of members up to `index`, from entry members_index
  Index members_index = 0;
};

}  // namespace cc::consensus
