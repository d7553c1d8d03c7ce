// Stops gray releases that harm their instances, and takes the steps of the others (docs/users/gray-releases.md). A
// leader's job: the members, the next step and its time are in the state, so that the next leader continues.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "base/clock.h"
#include "model/gray.h"
#include "server/node/leader/gray_fleet.h"
#include "server/node/leader/gray_health_check.h"
#include "store/consensus/log.h"
#include "store/proto/command.pb.h"
#include "store/state/queries/queries.h"

namespace cc::node {

struct GrayStepperDependencies {
  consensus::Log& log;
  const state::Queries& queries;
  const Clock& clock;
  // Whether the new content causes problems; an error if the guard does not respond. Called by several threads.
  std::function<Result<GuardVerdict>(const GrayRelease&)> query_guard;
  // service::check_gray_step(). Blocks.
  std::function<Result<Revision>(const GrayRelease&)> check_step;
  GrayFleet::FleetQuery query_config_instances;               // service::query_config_instances()
  std::function<std::vector<std::string>()> changed_configs;  // service::query_changed_configs()
  std::string shared_application{};
};

// Handles all gray releases for one term of a leader. Those that change together (GrayRule::group)
// are handled as one. Not thread-safe.
class GrayStepper {
 public:
  GrayStepper(const GrayStepperDependencies& dependencies, const std::stop_token& stop);

  // Asks about the instances, and stops what harms them, or takes the content back from those that are lost.
  //
  // Then it uses the responses of the guards, runs the steps that are due, and promotes after the last one. Then it
  // asks the guards without waiting for them, so that one that does not respond delays only its own gray release. A
  // step that the state would refuse, for example in a freeze time, is not proposed: the refusal is stored once as the
  // problem of the gray release, and the step is retried every 10 seconds. Steps whose author has lost the permission
  // are paused.
  void run_once();
  // Waits until all guards have responded. For tests.
  void wait_for_guards() const;

 private:
  // What this leader remembers about a gray release in addition to the state. Reset when the gray release changes.
  struct RolloutState {
    Revision revision = 0;                           // revision of the gray release
    Timestamp due{};                                 // changes without a revision at the end of the last step
    std::optional<SteadyTime> guard_responded_at{};  // time of the last response of the guard
    std::optional<SteadyTime> last_attempt_at{};     // time of the last attempt of a step
    std::optional<SteadyTime> blocked_since{};  // since when the instances or a silent guard hold up a step that is due
    SteadyTime excused_at{};                    // when that was last expected to take long
    bool is_frozen = false;                     // `step_problem` is a freeze time, which ends by itself
    bool guard_passed = false;                  // the last response of the guard
    std::string guard_problem{}, step_problem{}, fleet_problem{};
    std::string public_step_problem{};  // `step_problem` without values of the config
    // Values of StepOptions::wait_reason: a guard that comes and goes is reported once a step.
    std::set<std::string> reported{};
  };
  // A request to a guard.
  struct GuardQuery {
    Revision revision = 0;  // of the gray release when the guard was asked
    std::future<Result<GuardVerdict>> response;
  };
  static bool has_response(const GuardQuery& query) {
    return query.response.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  }
  struct StepOptions {
    bool hold = false, wait = false;
    std::string problem{};
    std::string wait_reason{};  // see log::StepGrayRelease
    Revision schemas = 0;
    std::optional<std::vector<std::string>> members{};  // see log::StepGrayRelease
  };

  // Whether instances have recently got a content of these configs, or refused one.
  bool has_recent_activity(const std::vector<GrayRelease>& group);
  // Returns whether the gray release is stopped, or has ended.
  bool stop_if_failing(const GrayRelease& release, const GrayFleet& fleet);
  // Returns whether it has other members now, or needs none.
  bool adjust_members(const GrayRelease& release, const GrayFleet& fleet, RolloutState& rollout);
  // Returns false if the guard must be asked first.
  bool update(const GrayRelease& release, const GrayFleet& fleet);
  // Returns whether a step that is due must wait. Pauses the steps if it has waited too long.
  bool is_blocked(const GrayRelease& release, const GrayFleet& fleet, RolloutState& rollout);
  void store_problem(const GrayRelease& release, RolloutState& rollout);
  void poll_guard_response(const GrayRelease& release, RolloutState& rollout);
  void handle_verdict(const Result<GuardVerdict>& verdict, const GrayRelease& release, RolloutState& rollout);
  void query_guards(std::vector<const GrayRelease*> releases);
  // `promotion`: the reason for it, if this is one; otherwise the next step is taken, or `members` are set.
  void take_step(const GrayRelease& release, RolloutState& rollout, const std::string& promotion, StepOptions options);
  Result<> propose_step(const GrayRelease& release, const StepOptions& options);
  Result<> propose_end(const GrayRelease& release, bool promote, const std::string& reason, Revision schemas = 0);
  Result<> check_and_propose(log::Command command);

  const GrayStepperDependencies& dependencies_;
  const std::stop_token& stop_;
  std::map<std::string, RolloutState> rollouts_;     // by rollout_id()
  std::map<std::string, GuardQuery> guard_queries_;  // by rollout_id()
  std::map<std::string, GrayFleet> fleets_;          // by rollout_id()
  std::set<std::string> changed_;                    // GrayStepperDependencies::changed_configs
  std::optional<SteadyTime> changed_at_;
};

// Runs until a stop is requested.
void run_gray_stepper(const GrayStepperDependencies& dependencies, const std::stop_token& stop);

}  // namespace cc::node
