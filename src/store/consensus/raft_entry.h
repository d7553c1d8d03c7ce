// Conversion of log entries between raft-rs and the disk, and the state that raft-rs starts with.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "store/consensus/engine/cc_raft.h"
#include "store/consensus/membership/member_list.h"
#include "store/consensus/storage/entry.h"
#include "store/consensus/storage/log_storage.h"

namespace cc::consensus {

inline cc_bytes to_ffi_bytes(std::string_view bytes) {
  return {bytes.data(), bytes.size()};
}
inline std::string_view to_string_view(cc_bytes bytes) {
  return {static_cast<const char*>(bytes.data), bytes.size};
}

// A command shares the bytes of `entry`.
Entry to_disk_entry(const cc_entry& entry);

// The members after this entry, if it changes them. corruption when it cannot be read.
Result<std::optional<MemberList>> decode_membership_entry(const Entry& entry);

// Voters and learners, as cc_snapshot has them.
std::string encode_conf_state(const MemberList& members);
// The changes from one list of members to another, removals first.
std::vector<cc_change> diff_members(const MemberList& from, const MemberList& to);

// The state of a log on disk, for cc_raft_new().
struct InitialRaftState {
  Index commit_index = 0;  // everything up to here is known to be committed
  Term term = 0;           // of that entry
  MemberList members;      // after entry `commit_index`
  Index members_index = 0;
  std::vector<cc_entry> entries;  // also from before `commit_index`; they refer to the bytes in the log
};
// `commit_index`: an index that is known to be committed from elsewhere, such as the state machine. If this node is the
// only voter in the last list of members, its whole log is committed: no entry can have been committed without it.
Result<InitialRaftState> compute_initial_state(const LogStorage::PersistentState& log, MemberId self,
                                               Index commit_index);

}  // namespace cc::consensus
