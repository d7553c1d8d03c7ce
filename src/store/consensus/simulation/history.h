// Records what the nodes of a cluster do. Each record_*() call throws InvariantViolation if it contradicts an earlier
// one.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"

namespace cc::consensus::simulation {

// The state machine is a hash of all commands that were applied, and of their indexes.
struct AppliedState {
  StateMachine::AppliedPosition position;
  std::uint64_t hash = 0;
};

inline std::string expected_apply_result(Index index, std::string_view command) {
  return std::to_string(index) + ' ' + std::string(command);
}

struct EventCounts {
  std::uint64_t commands = 0, responses = 0, reads = 0, elections = 0, snapshots = 0, membership_changes = 0,
                data_dir_losses = 0, state_file_losses = 0, leadership_transfers = 0, log_reopens = 0;
  std::uint64_t lagging_steps = 0;  // Steps in which a node lacked a propagated entry, and so had to report stale.
  friend bool operator==(const EventCounts&, const EventCounts&) = default;
};

class History {
 public:
  explicit History(EventCounts& totals) : event_counts(totals) {}

  void record_apply(const NodeId& node, std::string_view command, const AppliedState& new_state, std::uint64_t step);
  void record_restore(const NodeId& node, const AppliedState& state);
  void record_leader(const NodeId& node, Term term);
  void record_members(const NodeId& node, Index index, const MemberList& members);

  // Returns the command's index if it was acknowledged, and otherwise 0. `visible_index` is the last command that the
  // node has delivered.
  Index record_response(const NodeId& node, const std::string& command, const Result<std::string>& response,
                        Index visible_index);
  // Checks that a completed read is linearizable. `max_applied_at_start` is max_applied_index() as of its start.
  void record_read(const NodeId& node, Index max_applied_at_start, Index visible_index);

  Index max_applied_index() const { return max_applied_index_; }  // the last command that any node has applied
  Index max_applied_index_at(std::uint64_t step) const;

  EventCounts& event_counts;

 private:
  struct Command {
    std::string text;
    std::uint64_t hash = 0;  // The state's hash after this command.
  };
  std::map<Index, Command> commands_;
  Index max_applied_index_ = 0;
  std::map<std::uint64_t, Index> max_applied_index_by_step_;
  std::set<std::string> applied_commands_, rejected_commands_;
  std::map<Term, NodeId> leaders_;
  std::map<Index, MemberList> members_;
};

}  // namespace cc::consensus::simulation
