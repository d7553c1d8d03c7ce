// Carries out the judge's verdicts on the changes that are in progress or baking, and takes their steps
// (docs/users/changes.md). The members, the current step and any experiment are in the state, so the next leader
// continues.
#pragma once

#include <chrono>
#include <future>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "base/clock.h"
#include "model/changes/change.h"
#include "server/rollout/act/case_file.h"
#include "server/rollout/act/dependencies.h"

namespace cc::rollout {

// Handles all changes in progress for one term of a leader. Not thread-safe.
class Stepper {
 public:
  Stepper(const Dependencies& dependencies, const std::stop_token& stop);

  // Asks about the instances, and carries out the verdicts, or takes the content back from those that are lost.
  //
  // Then it uses the responses of the guards, runs the steps that are due, and publishes after the last one. Then it
  // asks the guards without waiting for them, so that one that does not respond delays only its own change. A
  // step that the state would refuse, for example in a freeze time, is not proposed: the refusal is stored once as the
  // problem of the change, and the step is retried every 10 seconds. Steps whose author has lost the permission
  // are paused.
  void run_once();
  // Waits until all guards have responded. For tests.
  void wait_for_guards() const;

 private:
  // What this leader remembers about the current step in addition to the state.
  struct StepState {
    Revision revision = 0;                           // Change::state_revision
    Timestamp due{};                                 // changes without a revision at the end of the last step
    std::optional<SteadyTime> guard_responded_at{};  // time of the last response of the guard
    std::optional<SteadyTime> last_attempt_at{};     // time of the last attempt of a step
    std::optional<SteadyTime> blocked_since{};  // since when the instances or a silent guard hold up a step that is due
    SteadyTime excused_at{};                    // when that was last expected to take long
    std::chrono::milliseconds timeout{};        // how long the step may be held up, if it has met an outage
    bool is_frozen = false;                     // `step_problem` is a freeze time, which ends by itself
    bool guard_passed = false;                  // the last response of the guard
    std::string guard_problem{}, step_problem{}, fleet_problem{};  // encoded like Change::problem
    Error public_step_problem{};                                   // `step_problem` without values of the config
    // Values of AdvanceChange::Wait::cause: a guard that comes and goes is reported once a step.
    std::set<std::string> reported{};
    std::optional<SteadyTime> evidence_stored_at{};
  };
  // A request to a guard.
  struct GuardQuery {
    Revision revision = 0;  // of the change when the guard was asked
    std::future<Result<GuardVerdict>> response;
  };
  static bool has_response(const GuardQuery& query) {
    return query.response.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  }

  // Whether instances have recently got a content of its configs, or refused one.
  bool has_recent_activity(const Change& change);
  // Returns the verdict if the steps or the baking may go on in this round. `all` has the watched changes.
  std::optional<Verdict> judge_and_act(const Change& change, std::span<const Change> all);
  std::vector<ChangeNumber> list_later_rollouts(const Change& change, std::span<const Change> all) const;
  void add_canary(const Change& change);
  void store_experiment(const Change& change, Evidence evidence);
  StepState& find_step(const Change& change);
  std::string collect_evidence(const Change& change);
  // Returns whether it has other members now, or needs none.
  bool adjust_members(const Change& change, CaseFile& file, StepState& step);
  // Returns false if the guards must be asked first.
  bool update(const Change& change, const Verdict& verdict);
  // Returns whether a step that is due must wait. Pauses the steps if it has waited too long.
  bool is_blocked(const Change& change, const std::optional<StepBlocker>& blocker, StepState& step);
  // Also stores new windows of requests, twice a step.
  void store_problem(const Change& change, const Fleet& fleet, StepState& step);
  void poll_guard_response(const Change& change, StepState& step);
  void query_guards(std::vector<const Change*> changes);
  // Proposes `operation` after the checks of a manual step.
  void take_step(const Change& change, StepState& step, log::AdvanceChange operation = {});
  // `checked` is the result of Dependencies::check_step.
  Result<> propose_advance(const Change& change, log::AdvanceChange operation, const log::Command& checked = {});
  Result<> propose_stop(const Change& change, Stop::Kind kind, const Error& cause, bool pauses = true);

  const Dependencies& dependencies_;
  const std::stop_token& stop_;
  std::map<ChangeNumber, StepState> steps_;
  std::map<ChangeNumber, GuardQuery> guard_queries_;
  std::map<ChangeNumber, CaseFile> files_;
  std::set<std::string> experimenting_;        // The applications with a running experiment, as Change::scope().
  std::optional<SteadyTime> overdue_seen_at_;  // When the changes that only wait for a start were last observed.
  std::set<std::string> changed_;              // Dependencies::query_changed_configs
  std::optional<SteadyTime> changed_at_;
};

// Runs until a stop is requested.
void run_stepper(const Dependencies& dependencies, const std::stop_token& stop);

}  // namespace cc::rollout
