// One entry of the log, in memory.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"

namespace cc::consensus {

// These values are stored on disk, and must not change.
enum class EntryKind : std::uint16_t {
  command = 1,     // Framed as in entry_frame.h.
  barrier = 2,     // the empty entry of a new leader
  membership = 3,  // MemberList::encode(), written without raft-rs: the initial members, or those after a recovery
};

// Cheap to copy, because copies share the bytes.
struct Entry {
  Term term = 0;
  EntryKind kind = EntryKind::command;
  std::string_view bytes;                   // a multiple of eight bytes
  std::shared_ptr<const void> bytes_owner;  // Keeps `bytes` alive. Null if they are borrowed.
};

// Describes the log prefix that a snapshot replaces. `index` and `term` identify its last entry.
struct SnapshotMetadata {
  Index index = 0;
  Term term = 0;
  MemberList members;  // the latest list of members up to `index`, from entry membership_log_index
  Index membership_log_index = 0;
};

}  // namespace cc::consensus
