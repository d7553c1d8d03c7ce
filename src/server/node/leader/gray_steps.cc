#include "server/node/leader/gray_steps.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/crypto/crypto.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"
#include "server/service/checks/public_error_message.h"
#include "server/service/configs/command_conversion.h"
#include "store/state/apply/errors.h"

namespace cc::node {
namespace {

constexpr std::chrono::milliseconds kStepPollInterval{250};
constexpr std::chrono::seconds kActivityPollInterval{1};
constexpr std::chrono::seconds kGuardPollInterval{10};
constexpr std::chrono::seconds kMaxVerdictAge{2};  // maximum age of a guard's response when a step is due
constexpr std::chrono::seconds kStepRetryDelay{10}, kStepTimeout{10};
constexpr std::size_t kMaxGuardQueries = 50;  // at the same time; each has a thread
constexpr std::size_t kMaxRetries = 10;       // with other members, in a first step
// A step that is due shows after the first time what it waits for. After the others it pauses, but not before three
// steps have passed.
constexpr std::chrono::milliseconds kBlockerReportDelay{5'000}, kBlockedTimeout{30'000},
    kLongBlockedTimeout = std::chrono::minutes(15);

// The same for all gray releases that change together.
std::string rollout_id(const GrayRelease& release) {
  const std::uint64_t group = release.rule.group;
  return (group == 0 ? release.address : std::to_string(group)) + '\n' + release.name;
}

// Whether the state refuses the command. Outages are not recorded in the state.
bool is_rejection(const Error& error) {
  return error.code != Code::unavailable && error.code != Code::timeout;
}

}  // namespace

GrayStepper::GrayStepper(const GrayStepperDependencies& dependencies, const std::stop_token& stop)
    : dependencies_(dependencies), stop_(stop) {}

void GrayStepper::run_once() {
  auto releases = dependencies_.queries.list_all_gray_releases();
  if (!releases) return;  // the state is being replaced or cannot be read, which is reported elsewhere
  std::map<std::string, std::vector<GrayRelease>> groups;
  std::map<std::string, std::vector<Revision>> gray_contents;
  for (GrayRelease& release : *releases) {
    gray_contents[release.address].push_back(release.content_id);
    groups[rollout_id(release)].push_back(std::move(release));
  }
  std::vector<const GrayRelease*> to_query;
  for (const auto& [id, group] : groups) {
    if (stop_.stop_requested()) return;
    const GrayRelease& release = group.front();
    const bool has_steps = release.due_at != Timestamp{} && !release.paused;
    if (!has_steps) rollouts_.erase(id);
    if (!has_steps && !has_recent_activity(group)) {
      if (release.paused) {
        fleets_[id].mark_paused();
      } else {
        fleets_.erase(id);
      }
      continue;
    }
    GrayFleet& fleet = fleets_[id];
    fleet.observe(group, {.query_config_instances = dependencies_.query_config_instances,
                          .clock = dependencies_.clock,
                          .shared_application = dependencies_.shared_application,
                          .gray_contents = gray_contents});
    if (!stop_if_failing(release, fleet) && has_steps && !update(release, fleet)) to_query.push_back(&release);
  }
  const auto has_ended = [&](const auto& entry) { return !groups.contains(entry.first); };
  std::erase_if(rollouts_, has_ended);
  std::erase_if(fleets_, has_ended);
  std::erase_if(guard_queries_,
                [&](const auto& entry) { return !rollouts_.contains(entry.first) && has_response(entry.second); });
  query_guards(std::move(to_query));
}

void GrayStepper::wait_for_guards() const {
  for (const auto& [id, query] : guard_queries_)
    query.response.wait();
}

bool GrayStepper::has_recent_activity(const std::vector<GrayRelease>& group) {
  if (!changed_at_ || dependencies_.clock.now() - *changed_at_ >= kActivityPollInterval) {
    const std::vector<std::string> addresses = dependencies_.changed_configs();
    changed_ = {addresses.begin(), addresses.end()};
    changed_at_ = dependencies_.clock.now();
  }
  return std::ranges::any_of(group, [&](const GrayRelease& release) { return changed_.contains(release.address); });
}

bool GrayStepper::stop_if_failing(const GrayRelease& release, const GrayFleet& fleet) {
  const auto failure = fleet.find_failure(make_team_lookup(dependencies_.queries));
  if (!failure) return false;
  if (release.paused && !failure->is_conclusive) return true;
  kLog.warn("a gray release harms its instances, and is stopped",
            {{"key", release.address}, {"name", release.name}, {"reason", failure->summary}});
  if (failure->is_conclusive) {
    static_cast<void>(propose_end(release, false, failure->summary));
  } else {
    static_cast<void>(propose_step(
        release, {.hold = true,
                  .problem = failure->summary + ". Anonymous callers, and one team or application that reads "
                                                "a shared config, can only pause it"}));
  }
  return true;
}

bool GrayStepper::adjust_members(const GrayRelease& release, const GrayFleet& fleet, RolloutState& rollout) {
  if (!release.steps.has_next_step()) return false;
  // Taking it back is a command of its own, because no freeze time or permission may prevent it.
  if (auto remaining = fleet.remaining_members())
    return propose_step(release, {.members = std::move(remaining)}).has_value();
  if (rollout.last_attempt_at && dependencies_.clock.now() - *rollout.last_attempt_at < kStepRetryDelay) return false;
  const GraySteps& steps = release.steps;
  const bool has_started = !release.rule.slots.empty() || !release.rule.members.empty() || !steps.tried_members.empty();
  if (!has_started && steps.promote && !release.rule.has_audience() && fleet.is_empty()) {
    take_step(release, rollout, "it has no instances", {});
    return rollout.step_problem.empty();
  }
  std::vector<std::string> members = fleet.select_extra_members();
  if (members.empty()) return false;
  if (steps.tried_members.size() >= steps.instances + kMaxRetries) {
    const std::string problem =
        fmt::format("{} instances were tried, and none has run with it for a whole step", steps.tried_members.size());
    return propose_step(release, {.hold = true, .problem = problem}).has_value();
  }
  members.insert(members.begin(), release.rule.members.begin(), release.rule.members.end());
  take_step(release, rollout, "", {.members = std::move(members)});
  return rollout.step_problem.empty();
}

bool GrayStepper::update(const GrayRelease& release, const GrayFleet& fleet) {
  RolloutState& rollout = rollouts_[rollout_id(release)];
  if (rollout.revision != release.revision || rollout.due != release.due_at)
    rollout = {.revision = release.revision, .due = release.due_at};
  if (adjust_members(release, fleet, rollout)) return true;
  const SteadyTime now = dependencies_.clock.now();
  const bool is_due = release.due_at <= dependencies_.clock.wall_time() && !is_blocked(release, fleet, rollout);
  const bool tries = is_due && (!rollout.last_attempt_at || now - *rollout.last_attempt_at >= kStepRetryDelay);
  if (release.steps.has_guard()) {
    poll_guard_response(release, rollout);
    if (!rollout.guard_responded_at ||
        now - *rollout.guard_responded_at >= (tries ? kMaxVerdictAge : kGuardPollInterval))
      return false;
  } else {
    rollout.guard_passed = true;
  }
  if (tries && rollout.guard_passed) {
    if (!release.steps.has_next_step()) {
      static_cast<void>(propose_step(release, {}));  // the guard is no longer asked
      return true;
    }
    const char* const reason = fleet.is_observable() ? "its last step is over" : "its last step is over; not watched";
    take_step(release, rollout, release.steps.shares.empty() ? reason : "", {});
  }
  store_problem(release, rollout);
  return true;
}

bool GrayStepper::is_blocked(const GrayRelease& release, const GrayFleet& fleet, RolloutState& rollout) {
  const auto blocker = release.steps.has_next_step() ? fleet.find_blocker(release.steps.shares.empty()) : std::nullopt;
  if (!blocker) rollout.fleet_problem.clear();
  const bool is_rejected = !rollout.step_problem.empty() && !rollout.is_frozen;
  if (!blocker && rollout.guard_problem.empty() && !is_rejected) {
    rollout.blocked_since.reset();
    return false;
  }
  const bool can_take_long = !is_rejected && (!blocker || blocker->is_long_running);
  const SteadyTime now = dependencies_.clock.now();
  if (!rollout.blocked_since) rollout.blocked_since = now;
  if (can_take_long) rollout.excused_at = now;
  const auto waited = now - *rollout.blocked_since,
             unexcused = now - std::max(*rollout.blocked_since, rollout.excused_at);
  if (blocker && waited >= kBlockerReportDelay) rollout.fleet_problem = "waiting: " + blocker->text;
  const auto three_steps = 3 * release.steps.interval;
  if (waited < std::max(three_steps, kLongBlockedTimeout) && unexcused < std::max(three_steps, kBlockedTimeout))
    return blocker.has_value();
  // Not the refusal itself, which can quote a value: messages carry the reason for a pause.
  const std::string reason = is_rejected ? "its next step is refused: " + rollout.public_step_problem
                             : blocker   ? blocker->text
                                         : "the guard does not respond";
  static_cast<void>(propose_step(release, {.hold = true, .problem = reason}));
  return true;
}

void GrayStepper::store_problem(const GrayRelease& release, RolloutState& rollout) {
  const std::string cause = !rollout.guard_problem.empty() ? "guard" : !rollout.step_problem.empty() ? "checks" : "";
  const std::string& problem = cause == "guard"    ? rollout.guard_problem
                               : cause == "checks" ? rollout.step_problem
                                                   : rollout.fleet_problem;
  if (release.problem == problem) return;
  const bool is_new = !cause.empty() && !rollout.reported.contains(cause);
  const std::string description = cause == "checks" ? "checks: " + rollout.public_step_problem : cause;
  const auto stored =
      propose_step(release, {.wait = true, .problem = problem, .wait_reason = is_new ? description : ""});
  if (stored && is_new) rollout.reported.insert(cause);
}

void GrayStepper::query_guards(std::vector<const GrayRelease*> releases) {
  // If there are too many, those that have waited for the longest time are the first.
  std::ranges::sort(releases, {},
                    [&](const GrayRelease* release) { return rollouts_.at(rollout_id(*release)).guard_responded_at; });
  for (const GrayRelease* const release : releases) {
    if (guard_queries_.size() >= kMaxGuardQueries) return;
    std::string id = rollout_id(*release);
    if (guard_queries_.contains(id)) continue;  // the guard has not responded yet
    auto response =
        std::async(std::launch::async, [this, queried = *release] { return dependencies_.query_guard(queried); });
    guard_queries_.emplace(std::move(id), GuardQuery{.revision = release->revision, .response = std::move(response)});
  }
}

void GrayStepper::poll_guard_response(const GrayRelease& release, RolloutState& rollout) {
  const auto query = guard_queries_.find(rollout_id(release));
  if (query == guard_queries_.end() || !has_response(query->second)) return;
  const Result<GuardVerdict> verdict = query->second.response.get();
  const bool is_current = query->second.revision == release.revision;
  guard_queries_.erase(query);
  if (is_current) handle_verdict(verdict, release, rollout);
}

void GrayStepper::handle_verdict(const Result<GuardVerdict>& verdict, const GrayRelease& release,
                                 RolloutState& rollout) {
  rollout.guard_responded_at = dependencies_.clock.now();
  rollout.guard_passed = verdict && !verdict->unhealthy;
  rollout.guard_problem =
      verdict ? "" : fmt::format("waiting: no valid response from the guard: {}", verdict.error().message);
  if (!verdict || !verdict->unhealthy) return;
  kLog.warn("the next step of a gray release is blocked",
            {{"key", release.address}, {"name", release.name}, {"reason", verdict->reason}});
  if (release.steps.abandon_on_failure) {
    static_cast<void>(propose_end(release, false, verdict->reason));
  } else {
    static_cast<void>(propose_step(release, {.hold = true, .problem = verdict->reason}));
  }
}

void GrayStepper::take_step(const GrayRelease& release, RolloutState& rollout, const std::string& promotion,
                            StepOptions options) {
  const auto take = [&]() -> Result<> {
    const Result<Revision> schemas = dependencies_.check_step(release);
    if (!schemas && schemas.error().code == Code::permission_denied)
      return propose_step(release, {.hold = true, .problem = schemas.error().message});
    TRY(options.schemas, Result<Revision>(schemas));
    return promotion.empty() ? propose_step(release, options) : propose_end(release, true, promotion, options.schemas);
  };
  const Result<> result = take();
  if (result) {
    rollout.step_problem.clear();
  } else if (is_rejection(result.error())) {
    rollout.step_problem = result.error().message;
    rollout.public_step_problem = service::public_error_message(result.error());
    rollout.is_frozen = result.error().is<errors::EnvironmentFrozen>();
    rollout.last_attempt_at = dependencies_.clock.now();
  }
}

Result<> GrayStepper::propose_step(const GrayRelease& release, const StepOptions& options) {
  log::Command command;
  log::StepGrayRelease& operation = *command.mutable_step_gray_release();
  service::to_proto(ConfigAddress::from_parts(split_config_address(release.address)), *operation.mutable_address());
  operation.set_name(release.name);
  operation.set_revision(release.revision);
  operation.set_hold(options.hold);
  operation.set_wait(options.wait);
  operation.set_problem(options.problem);
  operation.set_waits_for(options.wait_reason);
  operation.set_schema_revision(options.schemas);
  if (options.members)
    operation.mutable_members()->mutable_names()->Add(options.members->begin(), options.members->end());
  return check_and_propose(std::move(command));
}

Result<> GrayStepper::propose_end(const GrayRelease& release, bool promote, const std::string& reason,
                                  Revision schemas) {
  log::Command command;
  log::EndGrayRelease& operation = *command.mutable_end_gray_release();
  service::to_proto(ConfigAddress::from_parts(split_config_address(release.address)), *operation.mutable_address());
  operation.set_name(release.name);
  operation.mutable_expected()->set_revision(release.revision);
  operation.set_promote(promote);
  operation.set_reason(reason);
  operation.set_schema_revision(schemas);
  return check_and_propose(std::move(command));
}

Result<> GrayStepper::check_and_propose(log::Command command) {
  command.set_request_id(random_id());
  command.set_time_ms(dependencies_.clock.wall_time().time_since_epoch().count());
  command.set_actor("system");
  std::string bytes = command.SerializeAsString();
  // Checks the command before it is proposed: a freeze time may last for days, and each refused proposal would be a
  // log entry, and some of them an audit record.
  TRYV(dependencies_.queries.dry_run_command(bytes));
  return propose_and_wait(dependencies_.log, std::move(bytes), kStepTimeout, stop_);
}

void run_gray_stepper(const GrayStepperDependencies& dependencies, const std::stop_token& stop) {
  GrayStepper stepper(dependencies, stop);
  while (!stop.stop_requested()) {
    const SteadyTime started_at = dependencies.clock.now();
    stepper.run_once();
    // Very many instances do not take a whole core.
    const auto elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(dependencies.clock.now() - started_at);
    interruptible_sleep(std::clamp(elapsed, kStepPollInterval, 4 * kStepPollInterval), stop);
  }
}

}  // namespace cc::node
