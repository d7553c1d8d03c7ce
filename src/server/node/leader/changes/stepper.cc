#include "server/node/leader/changes/stepper.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/async/interruptible_sleep.h"
#include "base/system/thread_name.h"
#include "documents/keys/flat_keys.h"
#include "model/changes/errors.h"
#include "server/node/leader/changes/errors.h"
#include "server/node/leader/changes/stop_command.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"
#include "server/service/checks/public_error.h"
#include "store/state/errors.h"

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
// Instances get a step, and at least this long, to recover from a change that was taken back. Reports are that late.
constexpr std::chrono::milliseconds kMinRecoveryTime{15'000};
constexpr std::chrono::minutes kRecoveryWatchTime{5};
constexpr std::chrono::minutes kAmbiguousAlertDelay{1};  // longer than the restart of a load balancer

std::chrono::milliseconds recovery_time(const Change& change) {
  return std::clamp<std::chrono::milliseconds>(change.steps->interval, kMinRecoveryTime, Steps::kDefaultInterval);
}

// Whether a baking change has failed for good.
bool is_blamed(const Change& change) {
  return change.is_baking() && change.stop && !change.stop->is_provisional();
}

// After a rollback, the configs that the change created are gone, and those that it deleted are back.
Change as_rolled_back(Change change) {
  change.state = ChangeState::rolled_back;
  for (Edit& edit : change.edits)
    edit.remove = !edit.remove && edit.base_release == 0;
  return change;
}

// For the programs that merge configs, one that has been text is as new as one that did not exist.
Result<> add_configs_gaining_keys(const state::Queries& queries,
                                  const std::map<std::string, service::CreatedConfig>& edited,
                                  service::ConfigsToQuery& configs) {
  if (edited.empty()) return {};
  const auto addresses = edited | std::views::keys;
  TRY(const auto statuses, queries.get_published_statuses({addresses.begin(), addresses.end()}));
  for (const state::PublishedConfigStatus& status : statuses)
    if (!can_flatten(status.format)) configs[status.address] = edited.at(status.address);
  return {};
}

log::AdvanceChange with_members(const std::vector<std::string>& names) {
  log::AdvanceChange operation;
  operation.mutable_members()->mutable_names()->Add(names.begin(), names.end());
  return operation;
}

// Whether the state refuses the command. Outages are not recorded in the state.
bool is_rejection(const Error& error) {
  return error.code != Code::unavailable && error.code != Code::timeout;
}

}  // namespace

Stepper::Stepper(const StepperDependencies& dependencies, const std::stop_token& stop)
    : dependencies_(dependencies), stop_(stop) {}

void Stepper::run_once() {
  const auto changes = dependencies_.queries.list_watched_changes();
  if (!changes) return;  // the state is being replaced or cannot be read, which is reported elsewhere
  Fleet::Survey survey{.shared_application = dependencies_.shared_application};
  service::ConfigsToQuery configs;
  std::map<std::string, service::CreatedConfig> edited_with_keys;  // configs that exist
  const auto add_configs = [&](const Change& change) {
    for (const Edit& edit : change.edits) {
      survey.unpublished_contents.try_emplace(edit.address.to_string());
      std::optional<service::CreatedConfig>& created = configs[edit.address.to_string()];
      // Programs do not watch a config that does not exist, but would read it.
      if (edit.remove ? has_ended(change.state) : edit.base_release == 0) {
        created = {edit.format, edit.remove ? 0 : change.number};
      } else if (!edit.remove && is_in_progress(change.state) && can_flatten(edit.format)) {
        edited_with_keys[edit.address.to_string()] = {edit.format, change.number};
      }
    }
  };
  std::vector<std::pair<const Change*, bool>> watched;  // with whether its steps are running
  for (const Change& change : *changes) {
    if (recoveries_.contains(change.number)) continue;
    for (const Edit& edit : change.edits) {
      if (is_in_progress(change.state))
        survey.unpublished_contents[edit.address.to_string()].push_back(edit.content_id);
    }
    const bool is_paused = change.state == ChangeState::paused;
    const bool has_steps = change.steps && change.step_due_at != Timestamp{} && !is_paused;
    if (!has_steps) steps_.erase(change.number);
    if (!has_steps && !has_recent_activity(change)) {
      if (is_paused) {
        fleets_[change.number].mark_paused();
      } else {
        fleets_.erase(change.number);
      }
      continue;
    }
    watched.emplace_back(&change, has_steps);
    add_configs(change);
  }
  for (const Recovery& recovery : recoveries_ | std::views::values)
    add_configs(recovery.change);
  if (!add_configs_gaining_keys(dependencies_.queries, edited_with_keys, configs)) return;
  survey.time = dependencies_.clock.wall_time();
  if (!configs.empty()) survey.instances = dependencies_.query_config_instances(configs);
  std::erase_if(recoveries_, [&](const auto& entry) {
    Fleet& fleet = fleets_.at(entry.first);
    fleet.observe(entry.second.change, survey);
    return check_recovery(entry.second, fleet);
  });
  // Each step waits for a commit, so all stops come first.
  std::vector<const Change*> healthy, to_query;
  for (const auto [change, has_steps] : watched) {
    Fleet& fleet = fleets_[change->number];
    fleet.observe(*change, survey);
    const bool is_failing =
        change->is_baking() ? roll_back_if_failing(*change, fleet, *changes) : stop_if_failing(*change, fleet);
    if (!is_failing && has_steps) healthy.push_back(change);
  }
  for (const Change* const change : healthy) {
    if (stop_.stop_requested()) return;
    if (!update(*change, fleets_.at(change->number))) to_query.push_back(change);
  }
  const auto is_gone = [&](const auto& entry) {
    return !std::ranges::binary_search(*changes, entry.first, {}, &Change::number) &&
           !recoveries_.contains(entry.first);
  };
  std::erase_if(steps_, is_gone);
  std::erase_if(fleets_, is_gone);
  std::erase_if(guard_queries_,
                [&](const auto& entry) { return !steps_.contains(entry.first) && has_response(entry.second); });
  query_guards(std::move(to_query));
}

void Stepper::wait_for_guards() const {
  for (const auto& [id, query] : guard_queries_)
    query.response.wait();
}

bool Stepper::has_recent_activity(const Change& change) {
  if (!changed_at_ || dependencies_.clock.now() - *changed_at_ >= kActivityPollInterval) {
    const std::vector<std::string> addresses = dependencies_.changed_configs();
    changed_ = {addresses.begin(), addresses.end()};
    changed_at_ = dependencies_.clock.now();
  }
  return std::ranges::any_of(change.edits,
                             [&](const Edit& edit) { return changed_.contains(edit.address.to_string()); });
}

bool Stepper::stop_if_failing(const Change& change, const Fleet& fleet) {
  const auto failure = fleet.find_failure(make_team_lookup(dependencies_.queries));
  if (!failure) return false;
  if (change.state == ChangeState::paused && failure->stop.inconclusive) return true;
  kLog.warn("a change harms its instances, and is stopped", {{"change", change.number},
                                                             {"key", failure->stop.config},
                                                             {"reason", to_string(failure->stop.kind)},
                                                             {"instance", failure->stop.instances.front()}});
  log::Command command = make_failure_command(dependencies_.queries, dependencies_.get_keyring().get(), change,
                                              failure->stop, failure->report, dependencies_.clock.wall_time());
  // If it has been published meanwhile, the monitor of releases takes over.
  command.mutable_stop_change()->set_state_revision(change.state_revision);
  command.mutable_stop_change()->set_evidence(collect_evidence(change));
  static_cast<void>(check_and_propose(command));
  return true;
}

// All changes of an application meet the same instances, so the latest one is suspected first. An earlier one is only
// blamed if the harm outlasts that.
bool Stepper::roll_back_if_failing(const Change& change, Fleet& fleet, std::span<const Change> all) {
  StepState& step = find_step(change);
  const Timestamp now = dependencies_.clock.wall_time();
  std::vector<ChangeNumber> later;
  for (const Change& other : all) {
    const bool meets = other.application == change.application || other.application == dependencies_.shared_application;
    if (other.environment != change.environment || !meets || is_blamed(other)) continue;
    const auto other_fleet = fleets_.find(other.number);
    if (other.is_baking() ? other.state_revision > change.state_revision
                          : other_fleet != fleets_.end() && other_fleet->second.has_exposed_instances())
      later.push_back(other.number);
  }
  if (!std::ranges::includes(later, step.later_changes)) step.excused_until = now + recovery_time(change);
  step.later_changes = std::move(later);
  if (now < step.excused_until) fleet.dismiss_evidence();

  auto failure = is_blamed(change) ? std::nullopt : fleet.find_failure(make_team_lookup(dependencies_.queries));
  if (!failure) {
    step.failing_since.reset();
    return false;
  }
  if (!step.failing_since) step.failing_since = now;
  const std::chrono::milliseconds delay = failure->is_ambiguous        ? kAmbiguousAlertDelay
                                          : step.later_changes.empty() ? std::chrono::milliseconds(0)
                                                                       : recovery_time(change);
  if (now < *step.failing_since + delay) return true;
  if (failure->is_ambiguous && failure->has_own_key) fleet.dismiss_evidence();  // so that it hides no better evidence
  const bool is_provisional = !failure->has_own_key || failure->is_ambiguous;
  if (is_provisional && change.stop && (failure->stop.inconclusive || !change.stop->inconclusive)) return false;
  fail_baking_change(change, *std::move(failure));
  return true;
}

// If a proposal fails, the next round repeats it.
void Stepper::fail_baking_change(const Change& change, Fleet::Failure failure) {
  const Timestamp now = dependencies_.clock.wall_time();
  Stop& stop = failure.stop;
  stop.spared_count = 0;
  const auto make_command = [&] {
    log::Command command = make_failure_command(dependencies_.queries, dependencies_.get_keyring().get(), change, stop,
                                                failure.report, now);
    command.mutable_stop_change()->set_evidence(collect_evidence(change));
    return command;
  };
  if (!failure.has_own_key) {
    stop.rollback_withheld = Stop::Withheld::credential;
  } else if (failure.is_ambiguous) {
    stop.rollback_withheld = Stop::Withheld::ambiguous;
  } else if (!change.steps->auto_rollback) {
    stop.rollback_withheld = Stop::Withheld::policy;
  } else {
    const log::StopChange operation = make_command().stop_change();
    const auto withheld = dependencies_.roll_back(operation);
    if (withheld) {
      stop.rollback_withheld = *withheld;
    } else {
      const Error& error = withheld.error();
      if (!is_rejection(error) || error.code == Code::exhausted || error.is<errors::Outdated>()) return;
      kLog.warn("an automatic rollback was refused",
                {{"change", change.number}, {"reason", service::to_public_error(error)}});
      stop.rollback_withheld = error.code == Code::conflict ? Stop::Withheld::later_change : Stop::Withheld::refused;
    }
    if (!stop.rollback_withheld) recoveries_.insert({change.number, {as_rolled_back(change), operation, now}});
  }
  if (stop.rollback_withheld && !check_and_propose(make_command())) return;
  kLog.warn("a change harms its instances while baking", {{"change", change.number},
                                                          {"key", stop.config},
                                                          {"reason", to_string(stop.kind)},
                                                          {"rollback", stop.rollback_withheld ? "withheld" : "done"}});
}

// The instances are compared with the same past as before.
bool Stepper::check_recovery(const Recovery& recovery, Fleet& fleet) {
  const Timestamp now = dependencies_.clock.wall_time();
  const std::chrono::milliseconds elapsed = now - recovery.rolled_back_at, allowed = recovery_time(recovery.change);
  Result<Stop> stop = parse_stop(recovery.failure.stop());
  if (!stop) return true;
  if (elapsed < allowed) {
    fleet.dismiss_evidence();
    return false;
  }
  const auto failure = fleet.find_failure(make_team_lookup(dependencies_.queries));
  // A supervisor waits longer and longer before it restarts a program.
  const bool has_crashed = stop->kind == Stop::Kind::lost || stop->kind == Stop::Kind::restarting;
  const bool are_missing = has_crashed && elapsed >= 2 * allowed && 2 * fleet.count_missing() > stop->instance_count;
  if (!are_missing && !(failure && failure->has_own_key && !failure->is_ambiguous))
    return elapsed >= kRecoveryWatchTime;
  stop->persists = true;
  log::Command command = make_system_command(now);
  *command.mutable_stop_change() = recovery.failure;
  command.mutable_stop_change()->set_stop(serialize(*stop));
  const Result<> proposed = check_and_propose(command);
  return proposed || is_rejection(proposed.error());
}

Stepper::StepState& Stepper::find_step(const Change& change) {
  StepState& step = steps_[change.number];
  if (step.revision != change.state_revision || step.due != change.step_due_at)
    step = {.revision = change.state_revision, .due = change.step_due_at};
  return step;
}

std::string Stepper::collect_evidence(const Change& change) {
  const Fleet& fleet = fleets_.at(change.number);
  Evidence evidence = change.evidence.value_or(Evidence());
  // Later, the instances may report on other changes.
  if (is_in_progress(change.state))
    evidence.restart_keys = find_restart_keys(dependencies_.queries, change, fleet.count_programs(evidence));
  evidence.add_requests(fleet.requests());
  return serialize(evidence);
}

bool Stepper::adjust_members(const Change& change, const Fleet& fleet, StepState& step) {
  if (!change.has_steps_ahead()) return false;
  // Taking it back is a command of its own, because no freeze time or permission may prevent it.
  if (const auto remaining = fleet.remaining_members())
    return propose_advance(change, with_members(*remaining)).has_value();
  if (step.last_attempt_at && dependencies_.clock.now() - *step.last_attempt_at < kStepRetryDelay) return false;
  const Audience& audience = change.audience;
  const bool has_started = !audience.slots.empty() || !audience.members.empty() || !change.tried_members.empty();
  if (!has_started && change.is_rollout() && fleet.is_empty()) {
    log::AdvanceChange operation;
    operation.set_skip_steps(true);
    take_step(change, step, std::move(operation));
    return step.step_problem.empty();
  }
  std::vector<std::string> members = fleet.select_extra_members();
  if (members.empty()) return false;
  if (change.tried_members.size() >= change.steps->instance_count + kMaxRetries) {
    return propose_stop(change, Stop::Kind::blocked, errors::StepRetriesExhausted{.count = change.tried_members.size()})
        .has_value();
  }
  members.insert(members.begin(), audience.members.begin(), audience.members.end());
  take_step(change, step, with_members(members));
  return step.step_problem.empty();
}

bool Stepper::update(const Change& change, const Fleet& fleet) {
  StepState& step = find_step(change);
  if (change.is_baking() && change.step_due_at <= dependencies_.clock.wall_time()) {
    static_cast<void>(propose_advance(change, {}));
    return true;
  }
  if (!change.is_baking() && adjust_members(change, fleet, step)) return true;
  const SteadyTime now = dependencies_.clock.now();
  const bool is_due =
      !change.is_baking() && change.step_due_at <= dependencies_.clock.wall_time() && !is_blocked(change, fleet, step);
  const bool tries = is_due && (!step.last_attempt_at || now - *step.last_attempt_at >= kStepRetryDelay);
  if (!change.steps->guards.empty()) {
    poll_guard_response(change, step);
    if (!step.guard_responded_at || now - *step.guard_responded_at >= (tries ? kMaxVerdictAge : kGuardPollInterval))
      return false;
  } else {
    step.guard_passed = true;
  }
  if (tries && step.guard_passed) {
    if (!change.has_steps_ahead()) {
      static_cast<void>(propose_advance(change, {}));  // the guards are no longer asked
      return true;
    }
    take_step(change, step);
  }
  store_problem(change, fleet, step);
  return true;
}

bool Stepper::is_blocked(const Change& change, const Fleet& fleet, StepState& step) {
  const bool is_last_step = change.steps->next_share(change.audience.share()) == 0;
  const auto blocker = change.has_steps_ahead() ? fleet.find_blocker(is_last_step) : std::nullopt;
  if (!blocker) step.fleet_problem.clear();
  const bool is_rejected = !step.step_problem.empty() && !step.is_frozen;
  if (!blocker && step.guard_problem.empty() && !is_rejected) {
    step.blocked_since.reset();
    return false;
  }
  const bool can_take_long = !is_rejected && (!blocker || blocker->is_long_running);
  const SteadyTime now = dependencies_.clock.now();
  if (!step.blocked_since) step.blocked_since = now;
  if (can_take_long) step.excused_at = now;
  const auto waited = now - *step.blocked_since, unexcused = now - std::max(*step.blocked_since, step.excused_at);
  if (blocker && waited >= kBlockerReportDelay)
    step.fleet_problem = encode_problem(errors::StepWaits{.cause = blocker->cause});
  const auto three_steps = 3 * change.steps->interval;
  if (waited < std::max(three_steps, kLongBlockedTimeout) && unexcused < std::max(three_steps, kBlockedTimeout))
    return blocker.has_value();
  // Not the refusal itself, which can quote a value: messages carry the reason for a pause.
  const Error cause = is_rejected ? errors::StepRefused{.cause = step.public_step_problem}
                      : blocker   ? blocker->cause
                                  : errors::GuardSilent{};
  static_cast<void>(propose_stop(change, Stop::Kind::blocked, cause));
  return true;
}

void Stepper::store_problem(const Change& change, const Fleet& fleet, StepState& step) {
  const std::string cause = !step.guard_problem.empty() ? "guard" : !step.step_problem.empty() ? "checks" : "";
  const std::string& problem = cause == "guard"    ? step.guard_problem
                               : cause == "checks" ? step.step_problem
                                                   : step.fleet_problem;
  const SteadyTime now = dependencies_.clock.now();
  if (!step.evidence_stored_at) step.evidence_stored_at = now;
  const bool is_evidence_due =
      now - *step.evidence_stored_at >= std::min(change.steps->interval, Steps::kDefaultInterval) / 2;
  if (change.problem == problem && (!is_evidence_due || fleet.requests().empty())) return;
  step.evidence_stored_at = now;
  const bool is_new = !cause.empty() && !step.reported.contains(cause);
  log::AdvanceChange operation;
  operation.mutable_wait()->set_problem(problem);
  if (is_new)
    operation.mutable_wait()->set_cause(cause == "checks" ? "checks: " + step.public_step_problem.message : cause);
  if (propose_advance(change, std::move(operation)) && is_new) step.reported.insert(cause);
}

void Stepper::query_guards(std::vector<const Change*> changes) {
  // If there are too many, those that have waited for the longest time are the first.
  std::ranges::sort(changes, {}, [&](const Change* change) { return steps_.at(change->number).guard_responded_at; });
  for (const Change* const change : changes) {
    if (guard_queries_.size() >= kMaxGuardQueries) return;
    if (guard_queries_.contains(change->number)) continue;  // the guards have not responded yet
    auto response = std::async(std::launch::async, [this, queried = *change] {
      set_thread_name("cc-guard-query");
      return dependencies_.query_guard(queried);
    });
    guard_queries_.emplace(change->number,
                           GuardQuery{.revision = change->state_revision, .response = std::move(response)});
  }
}

void Stepper::poll_guard_response(const Change& change, StepState& step) {
  const auto query = guard_queries_.find(change.number);
  if (query == guard_queries_.end() || !has_response(query->second)) return;
  const Result<GuardVerdict> verdict = query->second.response.get();
  const bool is_current = query->second.revision == change.state_revision;
  guard_queries_.erase(query);
  if (!is_current) return;
  step.guard_responded_at = dependencies_.clock.now();
  step.guard_passed = verdict && !verdict->unhealthy;
  step.guard_problem = verdict ? "" : encode_problem(errors::StepWaitsForGuard{.cause = verdict.error()});
  if (!verdict || !verdict->unhealthy || (change.is_baking() && change.stop && !change.stop->inconclusive)) return;
  kLog.warn("the guard of a change reports a problem", {{"change", change.number}, {"reason", verdict->reason}});
  static_cast<void>(propose_stop(change, Stop::Kind::guard, verdict->reason, !verdict->stops));
}

void Stepper::take_step(const Change& change, StepState& step, log::AdvanceChange operation) {
  const auto take = [&]() -> Result<> {
    const Result<log::Command> checked = dependencies_.check_step(change.number);
    if (!checked && checked.error().code == Code::permission_denied)
      return propose_stop(change, Stop::Kind::blocked, checked.error());
    if (!checked) return fail(checked.error());
    return propose_advance(change, std::move(operation), *checked);
  };
  const Result<> result = take();
  if (result) {
    step.step_problem.clear();
  } else if (is_rejection(result.error())) {
    step.step_problem = encode_problem(result.error());
    step.public_step_problem = service::to_public_error(result.error());
    step.is_frozen = result.error().is<errors::EnvironmentFrozen>();
    step.last_attempt_at = dependencies_.clock.now();
  }
}

Result<> Stepper::propose_advance(const Change& change, log::AdvanceChange operation, const log::Command& checked) {
  log::Command command = make_system_command(dependencies_.clock.wall_time());
  operation.set_number(change.number);
  operation.set_state_revision(change.state_revision);
  operation.set_evidence(collect_evidence(change));
  *command.mutable_advance_change() = std::move(operation);
  command.MergeFrom(checked);
  return check_and_propose(command);
}

Result<> Stepper::propose_stop(const Change& change, Stop::Kind kind, const Error& cause, bool pauses) {
  Stop stop{.kind = kind, .spared_count = fleets_.at(change.number).count_spared()};
  stop.set_cause(cause);
  if (change.is_baking()) stop.rollback_withheld = Stop::Withheld::credential;
  log::Command command =
      make_stop_command(change.number, stop, pauses && !change.is_baking(), dependencies_.clock.wall_time());
  command.mutable_stop_change()->set_evidence(collect_evidence(change));
  command.mutable_stop_change()->set_state_revision(change.state_revision);
  return check_and_propose(command);
}

Result<> Stepper::check_and_propose(const log::Command& command) {
  std::string bytes = command.SerializeAsString();
  // A freeze time may last for days. Each refused proposal would be a log entry, and some of them an audit record.
  TRYV(dependencies_.queries.dry_run_command(bytes));
  return propose_and_wait(dependencies_.log, std::move(bytes), kStepTimeout, stop_);
}

void run_stepper(const StepperDependencies& dependencies, const std::stop_token& stop) {
  Stepper stepper(dependencies, stop);
  while (!stop.stop_requested()) {
    const SteadyTime started_at = dependencies.clock.now();
    stepper.run_once();
    // Very many instances do not take a whole core.
    const auto elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(dependencies.clock.now() - started_at);
    interruptible_sleep(std::clamp(elapsed, kStepPollInterval, 4 * kStepPollInterval), stop);
  }
}

}  // namespace cc::node
