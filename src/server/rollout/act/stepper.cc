#include "server/rollout/act/stepper.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/async/interruptible_sleep.h"
#include "base/system/thread_name.h"
#include "documents/keys/flat_keys.h"
#include "model/changes/errors.h"
#include "server/rollout/act/stop_command.h"
#include "server/rollout/errors.h"
#include "server/rollout/logger.h"
#include "server/service/checks/public_error.h"

namespace cc::rollout {
namespace {

constexpr std::chrono::milliseconds kStepPollInterval{250};
constexpr std::chrono::seconds kActivityPollInterval{1};
constexpr std::chrono::seconds kGuardPollInterval{10};
constexpr std::chrono::seconds kMaxVerdictAge{2};  // maximum age of a guard's response when a step is due
constexpr std::chrono::seconds kStepRetryDelay{10};
constexpr std::chrono::seconds kOverduePollInterval{2};
constexpr std::size_t kMaxGuardQueries = 50;  // at the same time; each has a thread
constexpr std::size_t kMaxRetries = 10;       // with other members, in a first step
// A step that is due shows after the first time what it waits for. After the others it pauses, but not before three
// steps have passed.
constexpr std::chrono::milliseconds kBlockerReportDelay{5'000}, kBlockedTimeout{30'000},
    kLongBlockedTimeout = std::chrono::minutes(15), kOutageTimeout = std::chrono::minutes(30);

// Whether a baking change has failed for good.
bool is_blamed(const Change& change) {
  return change.is_baking() && change.stop && !change.stop->is_provisional();
}

// Whether its time of baking is long over, so that it is only watched until a process has started with it.
bool is_overdue(const Change& change, Timestamp now) {
  return change.is_baking() && change.find_running_experiment() == nullptr &&
         now > change.step_due_at + to_pace(change.steps->interval);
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

}  // namespace

Stepper::Stepper(const Dependencies& dependencies, const std::stop_token& stop)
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
  const bool skips_overdue = overdue_seen_at_ && dependencies_.clock.now() - *overdue_seen_at_ < kOverduePollInterval;
  if (!skips_overdue) overdue_seen_at_ = dependencies_.clock.now();
  experimenting_.clear();
  for (const Change& change : *changes) {
    if (change.find_running_experiment() != nullptr) experimenting_.insert(change.scope());
    if (skips_overdue && is_overdue(change, dependencies_.clock.wall_time())) continue;
    for (const Edit& edit : change.edits) {
      if (is_in_progress(change.state))
        survey.unpublished_contents[edit.address.to_string()].push_back(edit.content_id);
    }
    const bool is_paused = change.state == ChangeState::paused;
    const bool has_steps = change.steps && change.step_due_at != Timestamp{} && !is_paused;
    if (!has_steps) steps_.erase(change.number);
    if (!has_steps && !has_recent_activity(change)) {
      if (is_paused) {
        files_[change.number].fleet.mark_paused();
      } else {
        files_.erase(change.number);
      }
      continue;
    }
    watched.emplace_back(&change, has_steps);
    add_configs(change);
  }
  if (!add_configs_gaining_keys(dependencies_.queries, edited_with_keys, configs)) return;
  survey.time = dependencies_.clock.wall_time();
  if (!configs.empty()) survey.instances = dependencies_.query_instances(configs);
  // Each step waits for a commit, so all stops come first. The latest change is the first to get an experiment.
  std::vector<std::pair<const Change*, Verdict>> going_on;
  for (const auto [change, has_steps] : watched | std::views::reverse) {
    files_[change->number].fleet.observe(*change, survey);
    if (auto verdict = judge_and_act(*change, *changes); verdict && has_steps)
      going_on.emplace_back(change, *std::move(verdict));
  }
  std::vector<const Change*> to_query;
  for (const auto& [change, verdict] : going_on | std::views::reverse) {
    if (stop_.stop_requested()) return;
    if (!update(*change, verdict)) to_query.push_back(change);
  }
  const auto is_gone = [&](const auto& entry) {
    return !std::ranges::binary_search(*changes, entry.first, {}, &Change::number);
  };
  std::erase_if(steps_, is_gone);
  std::erase_if(files_, is_gone);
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
    const std::vector<std::string> addresses = dependencies_.query_changed_configs();
    changed_ = {addresses.begin(), addresses.end()};
    changed_at_ = dependencies_.clock.now();
  }
  return std::ranges::any_of(change.edits,
                             [&](const Edit& edit) { return changed_.contains(edit.address.to_string()); });
}

std::vector<ChangeNumber> Stepper::list_later_rollouts(const Change& change, std::span<const Change> all) const {
  std::vector<ChangeNumber> later;
  for (const Change& other : all) {
    const bool meets = other.application == change.application || other.application == dependencies_.shared_application;
    if (!change.is_baking() || other.environment != change.environment || !meets || is_blamed(other)) continue;
    const auto file = files_.find(other.number);
    if (other.is_baking() ? other.state_revision > change.state_revision
                          : file != files_.end() && file->second.fleet.has_exposed_instances())
      later.push_back(other.number);
  }
  return later;
}

// If a proposal fails, the next round repeats it.
std::optional<Verdict> Stepper::judge_and_act(const Change& change, std::span<const Change> all) {
  using Action = Verdict::Action;
  CaseFile& file = files_.at(change.number);
  Result<Case> facts = file.make_case(dependencies_, change, list_later_rollouts(change, all));
  if (!facts) return std::nullopt;
  facts->has_other_experiment = change.find_running_experiment() == nullptr && experimenting_.contains(change.scope());
  Verdict verdict = judge(*facts);
  if (verdict.action == Action::add_canary) {
    add_canary(change);
    return std::nullopt;
  }
  const bool goes_on = verdict.action == Action::proceed || verdict.action == Action::hold;
  if (goes_on && !verdict.experiment) return verdict;
  Evidence& evidence = facts->evidence;
  if (verdict.experiment) evidence.experiment = verdict.experiment;
  if (!goes_on) {
    // An ambiguous failure would otherwise hide the crashes that follow it.
    if (verdict.failure.is_ambiguous && verdict.failure.has_own_key) file.fleet.dismiss_evidence();
    if (is_in_progress(change.state)) verdict.failure.stop.spared_count = file.fleet.count_spared();
    const Result<Action> taken = enforce(dependencies_, change, verdict, serialize(evidence));
    if (taken.value_or(Action::hold) != Action::alert) return std::nullopt;
  }
  if (verdict.experiment) store_experiment(change, std::move(evidence));
  return std::nullopt;
}

void Stepper::add_canary(const Change& change) {
  StepState& step = find_step(change);
  if (step.last_attempt_at && dependencies_.clock.now() - *step.last_attempt_at < kStepRetryDelay) return;
  std::vector<std::string> members = change.audience.members;
  const auto [first, second] = files_.at(change.number).fleet.select_second_canary().value();
  if (std::ranges::count(members, first) == 0) members.push_back(first);
  members.push_back(second);
  take_step(change, step, with_members(members));
}

// No freeze time prevents it, because it only gives instances what they have had before.
void Stepper::store_experiment(const Change& change, Evidence evidence) {
  const Experiment& experiment = *evidence.experiment;
  const bool starts = experiment.result == Experiment::Result::running;
  log::Command command = dependencies_.make_command();
  log::AdvanceChange& operation = *command.mutable_advance_change();
  operation.set_number(change.number);
  operation.set_state_revision(change.state_revision);
  operation.set_evidence(serialize(evidence));
  log::AdvanceChange::Wait& wait = *operation.mutable_wait();
  if (starts && experiment.count == 1) wait.set_cause("experiment");
  if (!check_and_propose(dependencies_, command)) return;
  experimenting_.insert(change.scope());
  kLog.info(starts ? "an experiment begins" : "an experiment has ended",
            {{"change", change.number}, {"suspect", experiment.suspect}, {"result", to_string(experiment.result)}});
}

Stepper::StepState& Stepper::find_step(const Change& change) {
  StepState& step = steps_[change.number];
  if (step.revision != change.state_revision || step.due != change.step_due_at)
    step = {.revision = change.state_revision, .due = change.step_due_at};
  return step;
}

std::string Stepper::collect_evidence(const Change& change) {
  return serialize(files_.at(change.number).collect_evidence(dependencies_, change));
}

bool Stepper::adjust_members(const Change& change, CaseFile& file, StepState& step) {
  if (!change.has_steps_ahead()) return false;
  const Fleet& fleet = file.fleet;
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
  std::vector<std::string> members = fleet.select_extra_members(file.list_accused(dependencies_, change));
  if (members.empty()) return false;
  if (change.tried_members.size() >= change.steps->instance_count + kMaxRetries) {
    return propose_stop(change, Stop::Kind::blocked, errors::StepRetriesExhausted{.count = change.tried_members.size()})
        .has_value();
  }
  members.insert(members.begin(), audience.members.begin(), audience.members.end());
  take_step(change, step, with_members(members));
  return step.step_problem.empty();
}

bool Stepper::update(const Change& change, const Verdict& verdict) {
  StepState& step = find_step(change);
  CaseFile& file = files_.at(change.number);
  const Fleet& fleet = file.fleet;
  const bool is_held = verdict.action == Verdict::Action::hold,
             has_time_passed = change.step_due_at <= dependencies_.clock.wall_time();
  if (change.is_baking() && has_time_passed) {
    if (!is_held) static_cast<void>(propose_advance(change, {}));
    return true;
  }
  if (!change.is_baking() && !is_held && adjust_members(change, file, step)) return true;
  const SteadyTime now = dependencies_.clock.now();
  const auto find_blocker = [&] {
    const bool is_last_step = change.steps->next_share(change.audience.share()) == 0;
    return is_held ? verdict.blocker : change.has_steps_ahead() ? fleet.find_blocker(is_last_step) : std::nullopt;
  };
  const bool is_due = !change.is_baking() && has_time_passed && !is_blocked(change, find_blocker(), step) && !is_held;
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

bool Stepper::is_blocked(const Change& change, const std::optional<StepBlocker>& blocker, StepState& step) {
  if (!blocker) step.fleet_problem.clear();
  const bool is_rejected = !step.step_problem.empty() && !step.is_frozen;
  if (!blocker && step.guard_problem.empty() && !is_rejected) {
    step.blocked_since.reset();
    return false;
  }
  const bool can_take_long = !is_rejected && (!blocker || blocker->patience != StepBlocker::Patience::none);
  const SteadyTime now = dependencies_.clock.now();
  if (!step.blocked_since) step.blocked_since = now;
  if (can_take_long) step.excused_at = now;
  const auto waited = now - *step.blocked_since, unexcused = now - std::max(*step.blocked_since, step.excused_at);
  if (blocker && waited >= kBlockerReportDelay)
    step.fleet_problem = encode_problem(errors::StepWaits{.cause = blocker->cause});
  const auto three_steps = 3 * change.steps->interval;
  const bool awaits_outage = blocker && blocker->patience == StepBlocker::Patience::outage;
  if (awaits_outage) step.timeout = kOutageTimeout;
  if (waited < std::max({three_steps, kLongBlockedTimeout, step.timeout}) &&
      unexcused < std::max(three_steps, kBlockedTimeout))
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
  if (change.problem == problem && !is_evidence_due) return;
  if (change.problem == problem && fleet.requests().empty()) {
    step.evidence_stored_at = now;
    const Evidence stored = change.evidence.value_or(Evidence());
    if (files_.at(change.number).collect_evidence(dependencies_, change).awaits_start() == stored.awaits_start())
      return;
  }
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
  log::Command command = dependencies_.make_command();
  operation.set_number(change.number);
  operation.set_state_revision(change.state_revision);
  operation.set_evidence(collect_evidence(change));
  *command.mutable_advance_change() = std::move(operation);
  command.MergeFrom(checked);
  return check_and_propose(dependencies_, command);
}

Result<> Stepper::propose_stop(const Change& change, Stop::Kind kind, const Error& cause, bool pauses) {
  Stop stop{.kind = kind, .spared_count = files_.at(change.number).fleet.count_spared()};
  stop.set_cause(cause);
  if (change.is_baking()) stop.rollback_withheld = Stop::Withheld::credential;
  log::Command command = make_stop_command(dependencies_, change.number, stop, pauses && !change.is_baking());
  command.mutable_stop_change()->set_evidence(collect_evidence(change));
  command.mutable_stop_change()->set_state_revision(change.state_revision);
  return check_and_propose(dependencies_, command);
}

void run_stepper(const Dependencies& dependencies, const std::stop_token& stop) {
  Stepper stepper(dependencies, stop);
  while (!stop.stop_requested()) {
    const SteadyTime started_at = dependencies.clock.now();
    stepper.run_once();
    // Very many instances do not take a whole core.
    const auto elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(dependencies.clock.now() - started_at);
    interruptible_sleep(std::clamp(elapsed, kStepPollInterval, 4 * kStepPollInterval), stop);
  }
}

}  // namespace cc::rollout
