#include "operations/deploy/steps/executor.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <optional>

#include "base/crypto/crypto.h"
#include "base/errors.h"
#include "base/text/text.h"
#include "operations/deploy/hosts/in_parallel.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;
using State = Outcome::State;

constexpr auto kCheckTimeout = 60s;
constexpr int kNoSystemd = 93;  // exit status of the check script

struct Planned {
  const Stage* stage;
  const Step* step;
};

Outcome outcome_of(const Planned& planned, State state, ErrorValue message = "", milliseconds took = {}) {
  return {.stage = planned.stage->name,
          .host = planned.step->host,
          .step = planned.step->name,
          .state = state,
          .message = std::move(message),
          .took = took};
}

// The checks of several steps as one script. After the output of each check, a line contains its exit status.
std::string checks_script(const std::vector<Planned>& steps, const std::string& mark) {
  std::string script;
  for (const Planned& each : steps)
    script += host_script("steps", "report_check", {{"step_check", each.step->check}, {"end_mark", mark}});
  return script;
}

// Ends the script on a host without systemd; "" if no check needs systemd.
std::string needs_systemd(const std::vector<Planned>& steps) {
  const bool needs = std::ranges::any_of(steps, [](const Planned& each) { return each.step->needs_systemd; });
  return needs ? host_script("steps", "require_systemd", {{"status_without", std::to_string(kNoSystemd)}}) : "";
}

Result<std::vector<Outcome>> check(Connection& connection, const std::vector<Planned>& steps, const Clock& clock) {
  const std::string mark = "end-of-check-" + random_id();
  const std::string& host = steps.front().step->host;
  TRY(const ProcessResult finished,
      connection.run(as_root(needs_systemd(steps) + checks_script(steps, mark)), {clock, clock.now() + kCheckTimeout}));
  if (finished.status == kNoSystemd) {
    return fail(errors::HostWithoutSystemd{.host = host});
  }
  std::vector<Outcome> outcomes;
  std::string_view rest = finished.output;
  for (const Planned& each : steps) {
    const auto end = rest.find("\n" + mark);
    if (end == std::string_view::npos) {
      return fail(errors::StepsNotChecked{.host = host, .cause = trim(finished.errors)});
    }
    const std::string_view output = rest.substr(0, end);
    rest.remove_prefix(end + 1 + mark.size());
    const std::string_view status = trim(rest.substr(0, rest.find('\n')));
    rest.remove_prefix(std::min(rest.find('\n') + 1, rest.size()));
    outcomes.push_back(outcome_of(each,
                                  status == "0"                              ? State::unchanged
                                  : status == std::to_string(kChangedByHand) ? State::changed_by_hand
                                                                             : State::planned,
                                  message_of_script(status == "0" ? "" : output)));
  }
  return outcomes;
}

// One line for each host, in the order of the topology.
Error error_of_hosts(const Topology& topology, const std::map<std::string, Error>& errors) {
  if (errors.size() == 1) return errors.begin()->second;
  Error all = errors::HostsNotChecked{.count = errors.size(), .total = topology.hosts.size()};
  all.code = errors.begin()->second.code;
  for (const Host& host : topology.hosts) {
    if (const auto found = errors.find(host.name); found != errors.end())
      all = std::move(all).with_advice(errors::OnIndentedLine{.text = found->second});
  }
  return all;
}

struct OfHost {
  std::string host;
  std::vector<Planned> steps;
};

std::vector<OfHost> by_host(const std::vector<Planned>& steps) {
  std::vector<OfHost> hosts;
  for (const Planned& planned : steps) {
    auto own = std::ranges::find(hosts, planned.step->host, &OfHost::host);
    if (own == hosts.end()) own = hosts.insert(hosts.end(), {planned.step->host, {}});
    own->steps.push_back(planned);
  }
  return hosts;
}

std::vector<Planned> steps_of(const Stage& stage) {
  std::vector<Planned> steps(stage.steps.size());
  std::ranges::transform(stage.steps, steps.begin(), [&](const Step& step) { return Planned{&stage, &step}; });
  return steps;
}

class StageExecutor {
 public:
  StageExecutor(const Hosts& hosts, const std::function<bool()>& stop, const OnOutcome& tell)
      : hosts_(hosts), stop_(stop), tell_(tell) {}

  bool failed() const { return failed_; }

  // `planned`: the outcomes of the plan.
  void run(const Stage& stage, const std::vector<Outcome>& planned) {
    std::vector<OfHost> hosts = by_host(steps_of(stage));
    if (stage.is_local)
      std::erase_if(hosts, [&](const OfHost& host) { return is_still_done(stage, host.host, planned); });
    if (stage.one_host_after_the_other) {
      if (!stage.comes_last.empty()) put_last(hosts, stage.comes_last);
      for (const OfHost& host : hosts)
        run_host(host);
    } else {
      in_parallel(hosts, hosts_.at_once, [&](const OfHost& host) { run_host(host); });
    }
    if (failed_ || !stage.afterwards) return;
    if (auto done = stage.afterwards(); !done) note_failure({&stage, &stage.steps.front()}, std::move(done).error());
  }

  void undo() {
    in_reverse([this](Connection& host, const Planned& each) { undo(host, each, each.step->undo, false); });
    in_reverse([this](Connection& host, const Planned& each) {
      undo(host, each, each.step->again, !each.step->undo.empty());
    });
  }

  std::vector<Outcome> take() { return std::move(outcomes_); }

 private:
  bool is_still_done(const Stage& stage, const std::string& host, const std::vector<Outcome>& planned) {
    const std::lock_guard lock(mutex_);
    return std::ranges::none_of(done_, [&](const Planned& each) { return each.step->host == host; }) &&
           std::ranges::none_of(planned, [&](const Outcome& each) {
             return each.stage == stage.name && each.host == host && each.state != State::unchanged;
           });
  }

  void note(Outcome outcome) {
    const std::lock_guard lock(mutex_);
    tell_(outcome);
    if (outcome.state != State::started) outcomes_.push_back(std::move(outcome));
  }

  // Calls `each` for the finished steps in reverse order: the last stage first, and the last step of a host first. In a
  // stage the hosts run in parallel or one after the other, as before.
  template <class Each>
  void in_reverse(const Each& each) {
    for (auto at = done_.rbegin(); at != done_.rend();) {
      const Stage& stage = *at->stage;
      const auto end = std::find_if(at, done_.rend(), [&](const Planned& planned) { return planned.stage != &stage; });
      const std::vector<OfHost> hosts = by_host({at, end});
      const auto run = [&](const OfHost& host) {
        const auto connection = hosts_.connect(hosts_.topology.host(host.host));
        for (const Planned& planned : host.steps)
          each(*connection, planned);
      };
      if (stage.one_host_after_the_other) {
        std::ranges::for_each(hosts, run);
      } else {
        in_parallel(hosts, hosts_.at_once, run);
      }
      at = end;
    }
  }

  void note_failure(const Planned& planned, const Error& error, milliseconds took = {}) {
    failed_ = true;
    note(outcome_of(planned, State::failed, error, took));
  }

  void put_last(std::vector<OfHost>& hosts, const std::string& script) const {
    std::vector<OfHost> last;
    std::erase_if(hosts, [&](const OfHost& host) {
      const Deadline until(hosts_.clock, hosts_.clock.now() + kCheckTimeout);
      const bool is_last = run_script(*hosts_.connect(hosts_.topology.host(host.host)), script, until).has_value();
      if (is_last) last.push_back(host);
      return is_last;
    });
    hosts.insert(hosts.end(), last.begin(), last.end());
  }

  void run_host(const OfHost& host) {
    if (failed_) return;
    const std::vector<Planned>& steps = host.steps;
    const auto connection = hosts_.connect(hosts_.topology.host(host.host));
    const auto found = check(*connection, steps, hosts_.clock);
    if (!found) return note_failure(steps.front(), found.error());
    for (std::size_t i = 0; i < steps.size() && !failed_; ++i) {
      if ((*found)[i].state == State::unchanged) continue;
      if (stop_()) return note_failure(steps[i], errors::StepNotStarted{});
      note(outcome_of(steps[i], State::started));
      const Mono began = hosts_.clock.now();
      const auto done = act(*connection, *steps[i].step);
      const auto took = std::chrono::duration_cast<milliseconds>(hosts_.clock.now() - began);
      {
        // A failed step may have changed something, so it is undone as well.
        const std::lock_guard lock(mutex_);
        done_.push_back(steps[i]);
      }
      if (!done) return note_failure(steps[i], done.error(), took);
      note(outcome_of(steps[i], State::done, *done, took));
    }
  }

  Result<ErrorValue> act(Connection& connection, const Step& step) const {
    const Deadline until(hosts_.clock, hosts_.clock.now() + step.timeout);
    if (step.upload) TRYV(connection.put(step.upload->from, step.upload->to, until));
    const std::string script =
        host_script("steps", "run_action", {{"step_action", step.action}, {"step_check", step.check}});
    TRY(const std::string output, run_script(connection, script, until));
    if (step.download) TRYV(connection.get(step.download->from, step.download->to, until));
    return phrases_of_script(output);
  }

  // Returns its output.
  static Result<std::string> run_script(Connection& connection, std::string_view script, const Deadline& until) {
    TRY(const ProcessResult finished, connection.run(as_root(script), until));
    if (finished.good()) return finished.output;
    if (!trim(finished.errors).empty())
      return fail(Code::unavailable, Error(errors::Other{.text = message_of_script(finished.errors)}));
    return fail(errors::ScriptFailed{.status = finished.status});
  }

  void undo(Connection& host, const Planned& planned, const std::string& script, bool starts_again) {
    if (script.empty()) return;
    const Mono began = hosts_.clock.now();
    const auto undone = run_script(host, script, {hosts_.clock, began + planned.step->timeout});
    const auto took = std::chrono::duration_cast<milliseconds>(hosts_.clock.now() - began);
    if (undone)
      return note(outcome_of(planned, State::undone, starts_again ? ErrorValue(errors::StepStartedAgain{}) : "", took));
    Error error = undone.error();
    if (starts_again) error = std::move(error).with_context(errors::NotStartedAgain{});
    note(outcome_of(planned, State::undo_failed, error, took));
  }

  const Hosts& hosts_;
  const std::function<bool()>& stop_;
  const OnOutcome& tell_;
  std::mutex mutex_;
  std::vector<Outcome> outcomes_;  // guarded by mutex_
  std::vector<Planned> done_;      // guarded by mutex_
  std::atomic<bool> failed_ = false;
};

}  // namespace

std::string_view to_string(State state) noexcept {
  switch (state) {
    case State::unchanged:
      return "as it is";
    case State::planned:
      return "to do";
    case State::changed_by_hand:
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

Result<std::vector<Outcome>> plan(const Hosts& hosts, const Stages& stages) {
  std::vector<Planned> all;
  for (const Stage& stage : stages)
    std::ranges::move(steps_of(stage), std::back_inserter(all));
  std::mutex mutex;
  std::map<std::string, Error> errors;
  std::map<std::string, std::vector<Outcome>> found;
  in_parallel(by_host(all), hosts.at_once, [&](const OfHost& host) {
    auto of_host = check(*hosts.connect(hosts.topology.host(host.host)), host.steps, hosts.clock);
    const std::lock_guard lock(mutex);
    if (of_host) {
      std::ranges::reverse(*of_host);  // reversed: steps are removed from the end
      found[host.host] = *std::move(of_host);
    } else {
      errors.emplace(host.host, std::move(of_host).error());
    }
  });
  if (!errors.empty()) return fail(error_of_hosts(hosts.topology, errors));
  std::vector<Outcome> outcomes;
  for (const Planned& each : all) {
    auto& own = found[each.step->host];
    outcomes.push_back(std::move(own.back()));
    own.pop_back();
  }
  return outcomes;
}

Result<ExecutionResult> carry_out(const Hosts& hosts, const Stages& stages, bool undo,
                                  const std::function<bool()>& stop, const OnOutcome& tell) {
  TRY(const std::vector<Outcome> found, plan(hosts, stages));
  Result<> untouched;
  for (const Outcome& each : found) {
    if (each.state != State::changed_by_hand) continue;
    Error error = untouched ? Error(errors::FilesChangedByHand{}) : untouched.error();
    untouched = fail(std::move(error).with_advice(
        errors::OnIndentedLine{.text = errors::ErrorOfHost{.host = each.host, .cause = each.step}}));
  }
  TRYV(untouched);
  StageExecutor running(hosts, stop, tell);
  for (const Stage& stage : stages) {
    running.run(stage, found);
    if (running.failed()) break;
  }
  if (running.failed() && undo) running.undo();
  const bool good = !running.failed();
  return ExecutionResult{.outcomes = running.take(), .good = good};
}

}  // namespace cc::deploy
