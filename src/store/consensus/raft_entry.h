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

// For a command, the result points into `entry`'s data, which must outlive it.
Entry to_disk_entry(const cc_entry& entry);

// Returns the member list in `entry`, or nullopt if it is not a membership change. Fails with `corruption` if it is
// malformed.
Result<std::optional<MemberList>> decode_membership_entry(const Entry& entry);

// Encodes the voters and learners for cc_snapshot::members.
std::string encode_conf_state(const MemberList& members);
// Returns the raft-rs changes that turn `from` into `to`, removals first.
std::vector<cc_conf_change> diff_members(const MemberList& from, const MemberList& to);

// The state of a log on disk, for cc_raft_new().
struct InitialRaftState {
  Index commit_index = 0;  // everything up to here is known to be committed
  Term term = 0;           // The term of the entry at `commit_index`.
  MemberList members;      // As of `commit_index`.
  Index membership_log_index = 0;
  std::vector<cc_entry> entries;  // Includes committed entries. Points into the PersistentState.
};
// Computes the state to start raft-rs with. `commit_index` is a lower bound from another source, such as the state
// machine. If this node is the sole voter in the latest member list, its whole log counts as committed, because nothing
// can have been committed without it.
Result<InitialRaftState> compute_initial_state(const LogStorage::PersistentState& persistent_state, MemberId self,
                                               Index commit_index);

}  // namespace cc::consensus
