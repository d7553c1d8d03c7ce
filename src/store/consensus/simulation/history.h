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

struct Counters {
  std::uint64_t commands = 0, answers = 0, reads = 0, elections = 0, snapshots = 0, changes = 0, lost_folders = 0,
                lost_states = 0, transfers = 0, reopened = 0;
  friend bool operator==(const Counters&, const Counters&) = default;
};

class History {
 public:
  explicit History(Counters& sum) : counters(sum) {}

  void applied(const NodeId& node, std::string_view command, const State& after);
  void restored(const NodeId& node, const State& state);
  void leads(const NodeId& node, Term term);
  void has_members(const NodeId& node, Index index, const Members& members);

  // The state machine answers a command with the command. `visible`: the last command that the node has delivered.
  void answered(const NodeId& node, const std::string& command, const Result<std::string>& answer, Index index,
                Index visible);
  // `began`: newest() when the read began.
  void read(const NodeId& node, Index began, Index visible);

  Index newest() const { return newest_; }  // the last command that any node has applied

  Counters& counters;

 private:
  struct Command {
    std::string text;
    std::uint64_t hash = 0;  // of the state after it
  };
  std::map<Index, Command> commands_;
  Index newest_ = 0;
  std::set<std::string> applied_, refused_;
  std::map<Term, NodeId> leaders_;
  std::map<Index, Members> members_;
};

}  // namespace cc::consensus::simulation
