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
  MessageArg step_name = "";
  State state = State::unchanged;
  MessageArg message = "";  // The pending changes, the error, or the messages of a successful action.
  std::chrono::milliseconds elapsed{};
};
std::string_view to_string(StepResult::State state) noexcept;

// Opens a connection to a host. Called concurrently, and repeatedly for the same host. Each connection is used by one
// thread.
using ConnectionFactory = std::function<std::unique_ptr<HostConnection>(const Host& host)>;

// The hosts to operate on. `topology` and `clock` must outlive the pool.
struct HostContext {
  const Topology& topology;
  ConnectionFactory connect;
  const Clock& clock;
  std::size_t concurrency = 8;  // Maximum number of hosts handled in parallel.

  Deadline deadline_after(std::chrono::seconds timeout) const { return {clock, clock.now() + timeout}; }
  Result<ProcessResult> run_as_root(std::string_view host, std::string_view script, std::chrono::seconds timeout) const;
};

// Called as soon as a step starts, finishes or is undone. Calls come from several threads, but never overlap.
using StepCallback = std::function<void(const StepResult&)>;

// Runs only the checks, and returns for each step what execute_stages() would do. Blocks, and changes nothing. Fails if
// any host cannot be checked, listing all such hosts.
Result<std::vector<StepResult>> plan_stages(const HostContext& hosts, const Stages& stages);

struct ExecutionResult {
  std::vector<StepResult> step_results;  // In chronological order. Omits unchanged steps.
  bool succeeded = true;                 // False if any step failed.
};
// Runs the pending steps, stage by stage. Blocks. When a step fails, the other hosts finish their current step and
// execution stops. With `undo_on_failure`, every executed step, including the failed one, is then undone in reverse
// order. `should_stop` is called before each step, from several threads; returning true counts as a step failure.
//
// Step failures are reported in the ExecutionResult. An error means that nothing was changed: either planning failed,
// or a file was modified by hand (conflict).
Result<ExecutionResult> execute_stages(const HostContext& hosts, const Stages& stages, bool undo_on_failure,
                                       const std::function<bool()>& should_stop, const StepCallback& on_step);

}  // namespace cc::deploy
