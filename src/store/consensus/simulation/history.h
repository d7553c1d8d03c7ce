// What the nodes of one cluster have done. Each call throws a Violation if it contradicts an earlier one.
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
struct State {
  StateMachine::AppliedPosition applied;
  std::uint64_t hash = 0;
};

inline std::string expected_result(Index index, std::string_view command) {
  return std::to_string(index) + ' ' + std::string(command);
}

struct Counters {
  std::uint64_t commands = 0, responses = 0, reads = 0, elections = 0, snapshots = 0, changes = 0, lost_directories = 0,
                lost_states = 0, transfers = 0, reopened = 0;
  std::uint64_t lagging_steps = 0;  // steps in which a node lacked what was settled in its site, and had to know it
  friend bool operator==(const Counters&, const Counters&) = default;
};

class History {
 public:
  explicit History(Counters& totals) : counters(totals) {}

  void record_apply(const NodeId& node, std::string_view command, const State& after, std::uint64_t step);
  void record_restore(const NodeId& node, const State& state);
  void record_leader(const NodeId& node, Term term);
  void record_members(const NodeId& node, Index index, const MemberList& members);

  // `visible_index`: the last command that the node has delivered. Returns the index of an acknowledged command, otherwise 0.
  Index record_response(const NodeId& node, const std::string& command, const Result<std::string>& response, Index visible_index);
  // `start_index`: latest_index() when the read began.
  void record_read(const NodeId& node, Index start_index, Index visible_index);

  Index latest_index() const { return latest_; }    // the last command that any node has applied
  Index latest_index_at(std::uint64_t step) const;  // the same, at that step

  Counters& counters;

 private:
  struct Command {
    std::string text;
    std::uint64_t hash = 0;  // of the state after it
  };
  std::map<Index, Command> commands_;
  Index latest_ = 0;
  std::map<std::uint64_t, Index> latest_by_step_;
  std::set<std::string> applied_, rejected_;
  std::map<Term, NodeId> leaders_;
  std::map<Index, MemberList> members_;
};

}  // namespace cc::consensus::simulation
