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

struct StepResult {
  enum class State {
    unchanged,          // nothing to do
    planned,            // only in a plan
    manually_modified,  // pending, but a manual change would be overwritten
    started,            // only for StepCallback, not in results
    done,
    failed,
    undone,
    undo_failed,  // undoing the step failed as well
  };
  std::string stage_name, host;
  ErrorValue step_name = "";
  State state = State::unchanged;
  ErrorValue message = "";  // the changes, the error, or what a successful action has said
  std::chrono::milliseconds elapsed{};
};
std::string_view to_string(StepResult::State state) noexcept;

// Opens the connection to a host. Called once for each host and used by one thread.
using ConnectionFactory = std::function<std::unique_ptr<HostConnection>(const Host& host)>;

struct HostPool {
  const Topology& topology;
  ConnectionFactory connect;
  const Clock& clock;
  std::size_t concurrency = 8;
};

// Called for each outcome immediately, from several threads, one call at a time.
using StepCallback = std::function<void(const StepResult&)>;

// The changes that execute_stages() would make. Changes nothing. The error lists all hosts that cannot be checked.
Result<std::vector<StepResult>> plan_stages(const HostPool& hosts, const Stages& stages);

struct ExecutionResult {
  std::vector<StepResult> step_results;  // in the order of time, without unchanged steps
  bool succeeded = true;                 // no step failed
};
// Stops at the first stage in which a step fails, after the other hosts have finished their current step. With
// `undo_on_failure`, all steps of this run are then undone, the last one of each host first. conflict, before anything
// is changed, when a file was changed by hand. `should_stop` is called between steps; true counts as a failure.
Result<ExecutionResult> execute_stages(const HostPool& hosts, const Stages& stages, bool undo_on_failure,
                                       const std::function<bool()>& should_stop, const StepCallback& on_step);

}  // namespace cc::deploy
