// Executes stages of steps: checks which steps are already done, runs the others, and undoes them after a failure.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "operations/deploy/hosts/connection.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

struct Outcome {
  enum class State {
    unchanged,        // nothing to do
    planned,          // only in a plan
    changed_by_hand,  // pending, but a manual change would be overwritten
    started,          // only for OnOutcome, not in results
    done,
    failed,
    undone,
    undo_failed,  // undoing the step failed as well
  };
  std::string stage, host;
  ErrorValue step = "";
  State state = State::unchanged;
  ErrorValue message = "";  // the changes, the error, or what a successful action has said
  std::chrono::milliseconds took{};
};
std::string_view to_string(Outcome::State state) noexcept;

// Opens the connection to a host. Called once for each host and used by one thread.
using Connect = std::function<std::unique_ptr<Connection>(const Host& host)>;

struct Hosts {
  const Topology& topology;
  Connect connect;
  const Clock& clock;
  std::size_t at_once = 8;
};

// Called for each outcome immediately, from several threads, one call at a time.
using OnOutcome = std::function<void(const Outcome&)>;

// The changes that carry_out() would make. Changes nothing. The error lists all hosts that cannot be checked.
Result<std::vector<Outcome>> plan(const Hosts& hosts, const Stages& stages);

struct ExecutionResult {
  std::vector<Outcome> outcomes;  // in the order of time, without unchanged steps
  bool good = true;               // no step failed
};
// Stops at the first stage in which a step fails, after the other hosts have finished their current step. With `undo`,
// all steps of this run are then undone, the last one of each host first. conflict, before anything is changed, when a
// file was changed by hand. `stop` is called between steps; true counts as a failure.
Result<ExecutionResult> carry_out(const Hosts& hosts, const Stages& stages, bool undo,
                                  const std::function<bool()>& stop, const OnOutcome& tell);

}  // namespace cc::deploy
