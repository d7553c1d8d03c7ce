// Stops the changes in progress that harm their instances, and takes the steps of the others. Rolls back those that do
// harm while they bake (docs/users/changes.md). The members, the current step and its end are in the state, so the next
// leader continues.
#pragma once

#include <chrono>
#include <functional>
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
#include "server/node/leader/changes/fleet.h"
#include "server/node/leader/changes/guard_client.h"
#include "store/consensus/log.h"
#include "store/encryption/keyring.h"
#include "store/proto/command.pb.h"
#include "store/state/queries/queries.h"

namespace cc::node {

struct StepperDependencies {
  consensus::Log& log;
  const state::Queries& queries;
  const Clock& clock;
  // GuardClient::query(). Called by several threads.
  std::function<Result<GuardVerdict>(const Change&)> query_guard;
  // service::check_change_step(). Blocks.
  std::function<Result<log::Command>(ChangeNumber)> check_step;
  // service::roll_back_failed_change(). Blocks.
  std::function<Result<std::optional<Stop::Withheld>>(const log::StopChange&)> roll_back;
  Fleet::FleetQuery query_config_instances;                   // service::query_config_instances()
  std::function<std::vector<std::string>()> changed_configs;  // service::query_recently_changed_configs()
  std::string shared_application{};
  std::function<encryption::KeyringPtr()> get_keyring = [] { return nullptr; };
};

// Handles all changes in progress for one term of a leader. Not thread-safe.
class Stepper {
 public:
  Stepper(const StepperDependencies& dependencies, const std::stop_token& stop);

  // Asks about the instances, and stops what harms them, or takes the content back from those that are lost.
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
    bool is_frozen = false;                     // `step_problem` is a freeze time, which ends by itself
    bool guard_passed = false;                  // the last response of the guard
    std::string guard_problem{}, step_problem{}, fleet_problem{};  // encoded like Change::problem
    Error public_step_problem{};                                   // `step_problem` without values of the config
    // Values of AdvanceChange::Wait::cause: a guard that comes and goes is reported once a step.
    std::set<std::string> reported{};
    std::optional<SteadyTime> evidence_stored_at{};

    // While it bakes.
    std::vector<ChangeNumber> later_changes{};  // that reach the same instances, and are being watched
    Timestamp excused_until{};                  // the harm of another change may last until then
    std::optional<Timestamp> failing_since{};
  };
  // A change that this leader has rolled back, and whose instances should now recover.
  struct Recovery {
    Change change;
    log::StopChange failure;
    Timestamp rolled_back_at{};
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
  // Returns whether the instances give evidence against the change.
  bool stop_if_failing(const Change& change, const Fleet& fleet);
  // Rolls the change back or records its failure. Returns whether it may be failing. `all` has the watched changes.
  bool roll_back_if_failing(const Change& change, Fleet& fleet, std::span<const Change> all);
  void fail_baking_change(const Change& change, Fleet::Failure failure);
  // Returns whether it is known if the rollback has helped.
  bool check_recovery(const Recovery& recovery, Fleet& fleet);
  StepState& find_step(const Change& change);
  std::string collect_evidence(const Change& change);
  // Returns whether it has other members now, or needs none.
  bool adjust_members(const Change& change, const Fleet& fleet, StepState& step);
  // Returns false if the guards must be asked first.
  bool update(const Change& change, const Fleet& fleet);
  // Returns whether a step that is due must wait. Pauses the steps if it has waited too long.
  bool is_blocked(const Change& change, const Fleet& fleet, StepState& step);
  // Also stores new windows of requests, twice a step.
  void store_problem(const Change& change, const Fleet& fleet, StepState& step);
  void poll_guard_response(const Change& change, StepState& step);
  void query_guards(std::vector<const Change*> changes);
  // Proposes `operation` after the checks of a manual step.
  void take_step(const Change& change, StepState& step, log::AdvanceChange operation = {});
  // `checked` is the result of StepperDependencies::check_step.
  Result<> propose_advance(const Change& change, log::AdvanceChange operation, const log::Command& checked = {});
  Result<> propose_stop(const Change& change, Stop::Kind kind, const Error& cause, bool pauses = true);
  Result<> check_and_propose(const log::Command& command);

  const StepperDependencies& dependencies_;
  const std::stop_token& stop_;
  std::map<ChangeNumber, StepState> steps_;
  std::map<ChangeNumber, GuardQuery> guard_queries_;
  std::map<ChangeNumber, Fleet> fleets_;
  std::map<ChangeNumber, Recovery> recoveries_;
  std::set<std::string> changed_;  // StepperDependencies::changed_configs
  std::optional<SteadyTime> changed_at_;
};

// Runs until a stop is requested.
void run_stepper(const StepperDependencies& dependencies, const std::stop_token& stop);

}  // namespace cc::node
