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
  StateMachine::AppliedPosition applied;
  std::uint64_t hash = 0;
};

inline std::string expected_result(Index index, std::string_view command) {
  return std::to_string(index) + ' ' + std::string(command);
}

struct EventCounts {
  std::uint64_t commands = 0, responses = 0, reads = 0, elections = 0, snapshots = 0, membership_changes = 0,
                lost_directories = 0, lost_states = 0, leadership_transfers = 0, reopens = 0;
  std::uint64_t lagging_steps = 0;  // Steps in which a node lacked a propagated entry, and so had to report stale.
  friend bool operator==(const EventCounts&, const EventCounts&) = default;
};

class History {
 public:
  explicit History(EventCounts& totals) : counters(totals) {}

  void record_apply(const NodeId& node, std::string_view command, const AppliedState& new_state, std::uint64_t step);
  void record_restore(const NodeId& node, const AppliedState& state);
  void record_leader(const NodeId& node, Term term);
  void record_members(const NodeId& node, Index index, const MemberList& members);

  // Returns the command's index if it was acknowledged, and otherwise 0. `visible_index` is the last command that the
  // node has delivered.
  Index record_response(const NodeId& node, const std::string& command, const Result<std::string>& response,
                        Index visible_index);
  // Checks that a completed read is linearizable. `start_index` is latest_index() as of its start.
  void record_read(const NodeId& node, Index start_index, Index visible_index);

  Index latest_index() const { return latest_index_; }  // the last command that any node has applied
  Index latest_index_at(std::uint64_t step) const;

  EventCounts& counters;

 private:
  struct Command {
    std::string text;
    std::uint64_t hash = 0;  // The state's hash after this command.
  };
  std::map<Index, Command> commands_;
  Index latest_index_ = 0;
  std::map<std::uint64_t, Index> latest_index_by_step_;
  std::set<std::string> applied_commands_, rejected_commands_;
  std::map<Term, NodeId> leaders_;
  std::map<Index, MemberList> members_;
};

}  // namespace cc::consensus::simulation
