#include "operations/deploy/steps/executor.h"

#include <algorithm>
#include <atomic>
#include <map>

#include "base/crypto/crypto.h"
#include "base/errors.h"
#include "base/mutex.h"
#include "base/text/text.h"
#include "operations/deploy/hosts/parallel_for_each.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;
using State = StepResult::State;

constexpr auto kCheckTimeout = 60s;
constexpr int kExitNoSystemd = 93;  // exit status of the check script

struct StepRef {
  const Stage* stage;
  const Step* step;
};

StepResult make_step_result(const StepRef& planned, State state, MessageArg message = "", milliseconds elapsed = {}) {
  return {.stage_name = planned.stage->name,
          .host = planned.step->host,
          .step_name = planned.step->name,
          .state = state,
          .message = std::move(message),
          .elapsed = elapsed};
}

Result<std::vector<StepResult>> check_steps(HostConnection& connection, const std::vector<StepRef>& steps,
                                            const Clock& clock) {
  const std::string marker = "end-of-check-" + random_id();
  const std::string& host = steps.front().step->host;
  // All checks run as one script. After the output of each check, a line contains its exit status.
  std::string script;
  if (std::ranges::any_of(steps, [](const StepRef& ref) { return ref.step->needs_systemd; }))
    script = make_host_script("steps", "require_systemd", {{"no_systemd_status", std::to_string(kExitNoSystemd)}});
  for (const StepRef& ref : steps)
    script +=
        make_host_script("steps", "report_check", {{"step_check", ref.step->check_script}, {"end_marker", marker}});
  TRY(const ProcessResult result, connection.run(wrap_as_root(script), {clock, clock.now() + kCheckTimeout}));
  if (result.exit_code == kExitNoSystemd) {
    return fail(errors::HostWithoutSystemd{.host = host});
  }
  std::vector<StepResult> outcomes;
  std::string_view rest = result.stdout_text;
  for (const StepRef& ref : steps) {
    const auto end = rest.find("\n" + marker);
    if (end == std::string_view::npos) {
      return fail(errors::StepsNotChecked{.host = host, .cause = trim(result.stderr_text)});
    }
    const std::string_view output = rest.substr(0, end);
    rest.remove_prefix(end + 1 + marker.size());
    const std::string_view status = trim(rest.substr(0, rest.find('\n')));
    rest.remove_prefix(std::min(rest.find('\n') + 1, rest.size()));
    outcomes.push_back(make_step_result(ref,
                                        status == "0"                                     ? State::unchanged
                                        : status == std::to_string(kExitManuallyModified) ? State::manually_modified
                                                                                          : State::planned,
                                        script_output_to_message(status == "0" ? "" : output)));
  }
  return outcomes;
}

// One line for each host, in the order of the topology.
Error combine_host_errors(const Topology& topology, const std::map<std::string, Error>& errors) {
  if (errors.size() == 1) return errors.begin()->second;
  Error combined = errors::HostsNotChecked{.count = errors.size(), .total = topology.hosts.size()};
  combined.code = errors.begin()->second.code;
  for (const Host& host : topology.hosts) {
    if (const auto found = errors.find(host.name); found != errors.end())
      combined = std::move(combined).with_advice(errors::OnIndentedLine{.text = found->second});
  }
  return combined;
}

struct HostSteps {
  std::string host;
  std::vector<StepRef> steps;
};

std::vector<HostSteps> group_by_host(const std::vector<StepRef>& steps) {
  std::vector<HostSteps> hosts;
  for (const StepRef& planned : steps) {
    auto it = std::ranges::find(hosts, planned.step->host, &HostSteps::host);
    if (it == hosts.end()) it = hosts.insert(hosts.end(), {planned.step->host, {}});
    it->steps.push_back(planned);
  }
  return hosts;
}

std::vector<StepRef> step_refs(const Stage& stage) {
  std::vector<StepRef> steps(stage.steps.size());
  std::ranges::transform(stage.steps, steps.begin(), [&](const Step& step) { return StepRef{&stage, &step}; });
  return steps;
}

class StageExecutor {
 public:
  StageExecutor(const HostContext& hosts, const std::function<bool()>& should_stop, const StepCallback& on_step)
      : hosts_(hosts), should_stop_(should_stop), on_step_(on_step) {}

  bool failed() const { return failed_; }

  // `planned`: the outcomes of the plan.
  void run(const Stage& stage, const std::vector<StepResult>& planned) {
    std::vector<HostSteps> hosts = group_by_host(step_refs(stage));
    if (stage.has_host_local_checks)
      std::erase_if(hosts, [&](const HostSteps& host) { return is_up_to_date(stage, host.host, planned); });
    if (stage.is_serial) {
      if (!stage.is_last_host_script.empty()) move_matching_last(hosts, stage.is_last_host_script);
      for (const HostSteps& host : hosts)
        run_host(host);
    } else {
      parallel_for_each(hosts, hosts_.concurrency, [&](const HostSteps& host) { run_host(host); });
    }
    if (failed_ || !stage.on_complete) return;
    if (auto done = stage.on_complete(); !done) record_failure({&stage, &stage.steps.front()}, std::move(done).error());
  }

  void undo() {
    for_each_executed_reversed(
        [this](HostConnection& host, const StepRef& ref) { run_undo_script(host, ref, ref.step->undo_script, false); });
    for_each_executed_reversed([this](HostConnection& host, const StepRef& ref) {
      run_undo_script(host, ref, ref.step->post_undo_script, !ref.step->undo_script.empty());
    });
  }

  std::vector<StepResult> take_results() {
    const MutexLock lock(mutex_);
    return std::move(outcomes_);
  }

 private:
  bool is_up_to_date(const Stage& stage, const std::string& host, const std::vector<StepResult>& planned) {
    const MutexLock lock(mutex_);
    return std::ranges::none_of(executed_, [&](const StepRef& ref) { return ref.step->host == host; }) &&
           std::ranges::none_of(planned, [&](const StepResult& outcome) {
             return outcome.stage_name == stage.name && outcome.host == host && outcome.state != State::unchanged;
           });
  }

  void record(StepResult outcome) {
    const MutexLock lock(mutex_);
    on_step_(outcome);
    if (outcome.state != State::started) outcomes_.push_back(std::move(outcome));
  }

  // Calls `function` for the finished steps in reverse order: the last stage first, and the last step of a host first.
  // In a stage the hosts run in parallel or one after the other, as before.
  template <class Function>
  void for_each_executed_reversed(const Function& function) {
    MutexLock lock(mutex_);
    const std::vector<StepRef> executed = executed_;
    lock.unlock();
    for (auto it = executed.rbegin(); it != executed.rend();) {
      const Stage& stage = *it->stage;
      const auto end =
          std::find_if(it, executed.rend(), [&](const StepRef& planned) { return planned.stage != &stage; });
      const std::vector<HostSteps> hosts = group_by_host({it, end});
      const auto run = [&](const HostSteps& host) {
        const auto connection = hosts_.connect(hosts_.topology.host(host.host));
        for (const StepRef& planned : host.steps)
          function(*connection, planned);
      };
      if (stage.is_serial) {
        std::ranges::for_each(hosts, run);
      } else {
        parallel_for_each(hosts, hosts_.concurrency, run);
      }
      it = end;
    }
  }

  void record_failure(const StepRef& planned, const Error& error, milliseconds elapsed = {}) {
    failed_ = true;
    record(make_step_result(planned, State::failed, error, elapsed));
  }

  void move_matching_last(std::vector<HostSteps>& hosts, const std::string& script) const {
    std::vector<HostSteps> last;
    std::erase_if(hosts, [&](const HostSteps& host) {
      const auto result = hosts_.run_as_root(host.host, script, kCheckTimeout);
      const bool is_last = result && result->succeeded();
      if (is_last) last.push_back(host);
      return is_last;
    });
    hosts.insert(hosts.end(), last.begin(), last.end());
  }

  void run_host(const HostSteps& host) {
    if (failed_) return;
    const std::vector<StepRef>& steps = host.steps;
    const auto connection = hosts_.connect(hosts_.topology.host(host.host));
    const auto found = check_steps(*connection, steps, hosts_.clock);
    if (!found) return record_failure(steps.front(), found.error());
    for (std::size_t i = 0; i < steps.size() && !failed_; ++i) {
      if ((*found)[i].state == State::unchanged) continue;
      if (should_stop_()) return record_failure(steps[i], errors::StepNotStarted{});
      record(make_step_result(steps[i], State::started));
      const SteadyTime started_at = hosts_.clock.now();
      const auto done = run_action(*connection, *steps[i].step);
      const auto elapsed = std::chrono::duration_cast<milliseconds>(hosts_.clock.now() - started_at);
      {
        // A failed step may have changed something, so it is undone as well.
        const MutexLock lock(mutex_);
        executed_.push_back(steps[i]);
      }
      if (!done) return record_failure(steps[i], done.error(), elapsed);
      record(make_step_result(steps[i], State::done, *done, elapsed));
    }
  }

  Result<MessageArg> run_action(HostConnection& connection, const Step& step) const {
    const Deadline deadline = hosts_.deadline_after(step.timeout);
    if (step.upload) TRYV(connection.upload(step.upload->local_path, step.upload->remote_path, deadline));
    const std::string script = make_host_script(
        "steps", "run_action", {{"step_action", step.apply_script}, {"step_check", step.check_script}});
    TRY(const std::string output, run_script(connection, script, deadline));
    if (step.download) TRYV(connection.download(step.download->remote_path, step.download->local_path, deadline));
    return extract_script_messages(output);
  }

  // Returns its output.
  static Result<std::string> run_script(HostConnection& connection, std::string_view script, const Deadline& deadline) {
    TRY(const ProcessResult result, connection.run(wrap_as_root(script), deadline));
    if (result.succeeded()) return result.stdout_text;
    if (!trim(result.stderr_text).empty())
      return fail(Code::unavailable, Error(errors::Other{.text = script_output_to_message(result.stderr_text)}));
    return fail(errors::ScriptFailed{.status = result.exit_code});
  }

  void run_undo_script(HostConnection& host, const StepRef& planned, const std::string& script, bool is_restart) {
    if (script.empty()) return;
    const SteadyTime started_at = hosts_.clock.now();
    const auto undone = run_script(host, script, {hosts_.clock, started_at + planned.step->timeout});
    const auto elapsed = std::chrono::duration_cast<milliseconds>(hosts_.clock.now() - started_at);
    if (undone)
      return record(
          make_step_result(planned, State::undone, is_restart ? MessageArg(errors::StepStartedAgain{}) : "", elapsed));
    Error error = undone.error();
    if (is_restart) error = std::move(error).with_context(errors::NotStartedAgain{});
    record(make_step_result(planned, State::undo_failed, error, elapsed));
  }

  const HostContext& hosts_;
  const std::function<bool()>& should_stop_;
  const StepCallback& on_step_;
  Mutex mutex_;
  std::vector<StepResult> outcomes_ GUARDED_BY(mutex_);
  std::vector<StepRef> executed_ GUARDED_BY(mutex_);
  std::atomic<bool> failed_ = false;
};

}  // namespace

std::string_view to_string(State state) noexcept {
  switch (state) {
    case State::unchanged:
      return "as it is";
    case State::planned:
      return "to do";
    case State::manually_modified:
      return "changed by hand";
    case State::started:
      return "begun";
    case State::done:
      return "done";
    case State::failed:
      return "failed";
    case State::undone:
      return "undone";
    case State::undo_failed:
      return "not undone";
  }
  std::unreachable();
}

Result<ProcessResult> HostContext::run_as_root(std::string_view host, std::string_view script,
                                               std::chrono::seconds timeout) const {
  return connect(topology.host(host))->run(wrap_as_root(script), deadline_after(timeout));
}

Result<std::vector<StepResult>> plan_stages(const HostContext& hosts, const Stages& stages) {
  std::vector<StepRef> steps;
  for (const Stage& stage : stages)
    std::ranges::move(step_refs(stage), std::back_inserter(steps));
  Mutex mutex;  // guards `errors` and `found`
  std::map<std::string, Error> errors;
  std::map<std::string, std::vector<StepResult>> found;
  parallel_for_each(group_by_host(steps), hosts.concurrency, [&](const HostSteps& host) {
    auto host_results = check_steps(*hosts.connect(hosts.topology.host(host.host)), host.steps, hosts.clock);
    const MutexLock lock(mutex);
    if (host_results) {
      std::ranges::reverse(*host_results);  // reversed: steps are removed from the end
      found[host.host] = *std::move(host_results);
    } else {
      errors.emplace(host.host, std::move(host_results).error());
    }
  });
  if (!errors.empty()) return fail(combine_host_errors(hosts.topology, errors));
  std::vector<StepResult> outcomes;
  for (const StepRef& ref : steps) {
    auto& remaining = found[ref.step->host];
    outcomes.push_back(std::move(remaining.back()));
    remaining.pop_back();
  }
  return outcomes;
}

Result<ExecutionResult> execute_stages(const HostContext& hosts, const Stages& stages, bool undo_on_failure,
                                       const std::function<bool()>& should_stop, const StepCallback& on_step) {
  TRY(const std::vector<StepResult> found, plan_stages(hosts, stages));
  Result<> no_conflicts;
  for (const StepResult& outcome : found) {
    if (outcome.state != State::manually_modified) continue;
    Error error = no_conflicts ? Error(errors::FilesChangedByHand{}) : no_conflicts.error();
    no_conflicts = fail(std::move(error).with_advice(
        errors::OnIndentedLine{.text = errors::ErrorOfHost{.host = outcome.host, .cause = outcome.step_name}}));
  }
  TRYV(no_conflicts);
  StageExecutor executor(hosts, should_stop, on_step);
  for (const Stage& stage : stages) {
    executor.run(stage, found);
    if (executor.failed()) break;
  }
  if (executor.failed() && undo_on_failure) executor.undo();
  const bool succeeded = !executor.failed();
  return ExecutionResult{.step_results = executor.take_results(), .succeeded = succeeded};
}

}  // namespace cc::deploy
