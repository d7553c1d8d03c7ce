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
  StateMachine::Applied applied;
  std::uint64_t hash = 0;
};

inline std::string result_of(Index index, std::string_view command) {
  return std::to_string(index) + ' ' + std::string(command);
}

struct Counters {
  std::uint64_t commands = 0, answers = 0, reads = 0, elections = 0, snapshots = 0, changes = 0, lost_folders = 0,
                lost_states = 0, transfers = 0, reopened = 0;
  std::uint64_t lagging = 0;  // steps in which a node lacked what was settled in its site, and had to know it
  friend bool operator==(const Counters&, const Counters&) = default;
};

class History {
 public:
  explicit History(Counters& sum) : counters(sum) {}

  void applied(const NodeId& node, std::string_view command, const State& after, std::uint64_t step);
  void restored(const NodeId& node, const State& state);
  void leads(const NodeId& node, Term term);
  void has_members(const NodeId& node, Index index, const Members& members);

  // `visible`: the last command that the node has delivered. Returns the index of an acknowledged command, otherwise 0.
  Index answered(const NodeId& node, const std::string& command, const Result<std::string>& answer, Index visible);
  // `began`: newest() when the read began.
  void read(const NodeId& node, Index began, Index visible);

  Index newest() const { return newest_; }    // the last command that any node has applied
  Index newest_at(std::uint64_t step) const;  // the same, at that step

  Counters& counters;

 private:
  struct Command {
    std::string text;
    std::uint64_t hash = 0;  // of the state after it
  };
  std::map<Index, Command> commands_;
  Index newest_ = 0;
  std::map<std::uint64_t, Index> newest_by_step_;
  std::set<std::string> applied_, refused_;
  std::map<Term, NodeId> leaders_;
  std::map<Index, Members> members_;
};

}  // namespace cc::consensus::simulation
