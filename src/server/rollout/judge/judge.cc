#include "server/rollout/judge/judge.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

#include "server/rollout/errors.h"

namespace cc::rollout {
namespace {

using Action = Verdict::Action;
using Proof = Failure::Proof;
using Withheld = Stop::Withheld;

std::chrono::milliseconds pace_of(const Change& change) {
  return to_pace(change.steps ? change.steps->interval : Steps::kDefaultInterval);
}

Verdict act(Action action, const Case& facts, Failure failure, std::optional<Withheld> reason = std::nullopt) {
  failure.stop.rollback_withheld = reason;
  if (facts.change.is_baking()) failure.stop.spared_count = 0;
  return {.action = action, .failure = std::move(failure), .blamed = facts.change.number};
}

Verdict hold(Error cause) {
  return {.action = Action::hold, .blocker = StepBlocker{std::move(cause), StepBlocker::Patience::outage}};
}

Verdict hold_for(const Experiment& experiment) {
  return hold(errors::StepExperiment{.experiment = describe_experiment(experiment)});
}

// --- going back ---

// Returns true if work may have gone to what the change names. If the programs do not count their requests, that is
// assumed once the change has passed a step.
bool has_done_work(const Case& facts) {
  constexpr std::uint64_t kMinRequests = 10;
  const Change& change = facts.change;
  const std::vector<RequestWindow>& windows = facts.evidence.requests;
  if (change.is_baking() && facts.evidence.healthy != 0) return true;
  if (windows.empty())
    return change.is_baking() || (change.steps && change.audience.share() > change.steps->next_share(0));
  RequestCounts sum;
  // The first window also has work from before the change.
  for (const RequestWindow& window : windows | std::views::drop(1)) {
    sum.completed += window.canaries.completed;
    sum.failed += window.canaries.failed;
    if (change.is_baking() ? 2 * window.canaries.failed < window.canaries.completed
                           : sum.completed >= kMinRequests && 10 * sum.failed <= sum.completed)
      return true;
  }
  // The periods of the steps may have been lost with a leader.
  return change.is_baking() && windows.front().end > change.updated_at;
}

// Returns why only a person may bring back the earlier content.
std::optional<Withheld> find_obstacle(const service::RollbackRisks& risks, bool has_worked) {
  if (risks.has_conflict) return Withheld::later_change;
  if (!has_worked || risks.has_only_restart_keys) return std::nullopt;
  if (risks.is_secret) return Withheld::secret;
  return risks.has_address ? std::optional(Withheld::address) : std::nullopt;
}

// --- experiments ---

// After an acquittal, the next experiment waits longer and longer, because each is a chance for a coincidence.
bool may_experiment(const Case& facts) {
  if (facts.has_other_experiment) return false;
  const std::optional<Experiment>& last = facts.evidence.experiment;
  if (!last || last->result == Experiment::Result::recovered) return true;
  // A change in progress cannot go on without another one.
  const std::uint32_t doublings = std::min<std::uint32_t>(last->count, facts.change.is_baking() ? 5 : 2);
  return facts.now >= last->ended_at + (1U << doublings) * pace_of(facts.change);
}

Verdict start(const Case& facts, Experiment experiment, ChangeNumber suspect) {
  const std::optional<Experiment>& last = facts.evidence.experiment;
  experiment.suspect = suspect;
  experiment.result = Experiment::Result::running;
  experiment.started_at = facts.now;
  experiment.ended_at = {};
  experiment.recovery_count = last && last->suspect == suspect ? last->recovery_count : 0;
  experiment.count = last ? last->count + 1 : 1;
  Verdict verdict = hold_for(experiment);
  verdict.experiment = std::move(experiment);
  return verdict;
}

// The worst instance goes without the change. If its host is at fault, that acquits the change.
Experiment design_experiment(const Failure& failure) {
  Experiment experiment{.symptom = failure.symptom,
                        .troubled_share = failure.stop.observed_share,
                        .usual_share = failure.stop.expected_share};
  for (const std::string& name : failure.troubled | std::views::take(2 * Experiment::kMaxGroupSize))
    (experiment.withheld.size() > experiment.kept.size() ? experiment.kept : experiment.withheld).push_back(name);
  return experiment;
}

Failure to_failure(const Experiment& experiment, const Change& change) {
  Stop stop{.kind = to_stop_kind(experiment.symptom),
            .instances = experiment.withheld,
            .instance_count = experiment.withheld.size() + experiment.kept.size(),
            .config = change.edits.front().address.to_string(),
            .observed_share = experiment.troubled_share,
            .expected_share = experiment.usual_share};
  stop.instances.insert(stop.instances.end(), experiment.kept.begin(), experiment.kept.end());
  stop.instances.resize(std::min(stop.instances.size(), Stop::kMaxListedInstances));
  return {.stop = std::move(stop), .symptom = experiment.symptom, .has_own_key = true};
}

// Returns the latest suspect before `limit` that can be withheld safely, or 0.
ChangeNumber find_next_suspect(const Case& facts, ChangeNumber limit) {
  const auto found = std::ranges::find_if(facts.suspects, [&](const Suspect& suspect) {
    return suspect.number < limit && !find_obstacle(suspect.risks, true);
  });
  return found != facts.suspects.end() ? found->number : 0;
}

// --- changes in progress ---

// Logged errors are too noisy to decide without a person.
Verdict stop_or_pause(const Case& facts, Failure failure, std::optional<Withheld> reason = std::nullopt) {
  if (!failure.stop.inconclusive && failure.symptom != Symptom::logging && !reason)
    return act(Action::stop, facts, std::move(failure));
  return facts.change.state == ChangeState::paused ? Verdict() : act(Action::pause, facts, std::move(failure), reason);
}

Verdict judge_in_progress(const Case& facts, const Failure& failure) {
  const Change& change = facts.change;
  if (failure.stop.inconclusive || failure.proof == Proof::refusal) return stop_or_pause(facts, failure);
  // As long as some instances work with the earlier content, that content is known to be safe.
  const std::optional<Withheld> obstacle =
      failure.has_controls ? std::nullopt : find_obstacle(facts.risks, has_done_work(facts));
  const bool has_steps = change.has_steps_ahead() && change.state == ChangeState::rolling_out;
  // The instances of a gray release are the choice of a person.
  const bool is_proven = failure.proof == Proof::comparison || failure.symptom == Symptom::crashing ||
                         (failure.has_controls && !change.is_rollout());
  if (is_proven || !has_steps) return stop_or_pause(facts, failure, obstacle);
  if (failure.proof == Proof::one_instance && !failure.is_settled)
    return facts.second_canary.empty() ? hold(errors::StepWorkSuspect{}) : Verdict{.action = Action::add_canary};
  // The stop is the second withholding, and costs only a retry if the return was chance.
  if (std::optional<Experiment> last = facts.evidence.experiment; !obstacle && last && last->recovery_count != 0) {
    Verdict verdict = stop_or_pause(facts, failure);
    last->result = Experiment::Result::cause;
    verdict.experiment = std::move(last);
    return verdict;
  }
  if (obstacle || !facts.can_experiment || failure.troubled.empty()) return stop_or_pause(facts, failure, obstacle);
  return may_experiment(facts) ? start(facts, design_experiment(failure), change.number)
                               : hold(errors::StepWorkSuspect{});
}

// --- changes that bake ---

// An alert is only replaced by a stronger one.
Verdict alert(const Case& facts, Failure failure, Withheld reason) {
  const std::optional<Stop>& earlier = facts.change.stop;
  Verdict verdict = act(Action::alert, facts, std::move(failure), reason);
  const Stop& stop = verdict.failure.stop;
  const bool is_news = !earlier || (earlier->is_provisional() &&
                                    (!stop.is_provisional() || (earlier->inconclusive && !stop.inconclusive)));
  return is_news ? verdict : Verdict();
}

Verdict test_own_change(const Case& facts, const Failure& failure, Experiment design) {
  if (const auto obstacle = find_obstacle(facts.risks, has_done_work(facts))) return alert(facts, failure, *obstacle);
  return start(facts, std::move(design), facts.change.number);
}

Verdict judge_baking(const Case& facts, const Failure& failure) {
  constexpr std::chrono::minutes kAmbiguousAlertDelay{1};  // It is longer than the restart of a load balancer.
  const Change& change = facts.change;
  if (failure.is_ambiguous
          ? facts.failing_for < kAmbiguousAlertDelay
          : facts.has_other_experiment || (facts.has_later_rollout && facts.failing_for < pace_of(change)))
    return {.action = Action::hold};
  if (!failure.has_own_key) return alert(facts, failure, Withheld::credential);
  if (failure.is_ambiguous) return alert(facts, failure, Withheld::ambiguous);
  const bool is_refusal = failure.proof == Proof::refusal;
  if (!is_refusal && std::ranges::any_of(facts.suspects, &Suspect::is_blamed)) return {};
  if (!change.steps->auto_rollback) return alert(facts, failure, Withheld::policy);
  const bool is_overdue = facts.now >= change.step_due_at + pace_of(change);
  if (!is_overdue && (is_refusal || (failure.symptom == Symptom::crashing && failure.proof == Proof::comparison &&
                                     facts.suspects.empty() && facts.risks.later_revision == 0))) {
    const auto obstacle = find_obstacle(facts.risks, has_done_work(facts));
    return obstacle ? alert(facts, failure, *obstacle) : act(Action::roll_back, facts, failure);
  }
  if (is_refusal || !facts.can_experiment || failure.troubled.empty()) return alert(facts, failure, Withheld::unproven);
  if (!may_experiment(facts)) return {};
  const std::optional<Experiment>& last = facts.evidence.experiment;
  const bool repeats = last && last->result == Experiment::Result::recovered;
  const ChangeNumber suspect = repeats && last->suspect == change.number
                                   ? 0
                                   : find_next_suspect(facts, repeats ? last->suspect + 1 : ~ChangeNumber{0});
  return suspect != 0 ? start(facts, design_experiment(failure), suspect)
                      : test_own_change(facts, failure, design_experiment(failure));
}

Verdict act_on_result(const Case& facts, const Experiment& experiment) {
  using enum Experiment::Result;
  const Change& change = facts.change;
  Failure failure = to_failure(experiment, change);
  if (experiment.result == recovered) return hold_for(experiment);
  if (is_in_progress(change.state))
    return experiment.result == not_cause ? hold_for(experiment) : stop_or_pause(facts, failure);
  const bool is_proven = experiment.result == cause;
  if (experiment.suspect == change.number) {
    if (is_proven && experiment.symptom != Symptom::logging) return act(Action::roll_back, facts, std::move(failure));
    return alert(facts, std::move(failure), experiment.result == not_cause ? Withheld::not_cause : Withheld::unproven);
  }
  if (is_proven) {
    failure.stop.config.clear();
    Verdict verdict = act(Action::alert, facts, std::move(failure), Withheld::person);
    verdict.blamed = experiment.suspect;
    return verdict;
  }
  const ChangeNumber next = find_next_suspect(facts, experiment.suspect);
  return next != 0 ? start(facts, experiment, next) : test_own_change(facts, failure, experiment);
}

Verdict judge_experiment(const Case& facts, const Experiment& running) {
  const Change& change = facts.change;
  const bool is_own = running.suspect == change.number;
  Experiment experiment =
      conclude(running, facts.trial, facts.now, pace_of(change), is_own && facts.evidence.awaits_start());
  // The state withholds nothing once a config of the suspect has been published again.
  const auto suspect = std::ranges::find(facts.suspects, running.suspect, &Suspect::number);
  const auto is_overtaken = [&](const service::RollbackRisks& risks) {
    return risks.has_conflict || risks.later_revision > running.start_revision;
  };
  if (is_own ? is_overtaken(facts.risks) : suspect == facts.suspects.end() || is_overtaken(suspect->risks)) {
    experiment.result = Experiment::Result::inconclusive;
    experiment.ended_at = facts.now;
    return {.action = Action::hold, .experiment = std::move(experiment)};
  }
  if (experiment.result == Experiment::Result::running) return hold_for(experiment);
  Verdict verdict = act_on_result(facts, experiment);
  if (!verdict.experiment) verdict.experiment = std::move(experiment);
  return verdict;
}

// --- without a failure ---

// Returns when the baking ends, unless a start is still missing. A trouble that has ended needs time to come back.
Timestamp find_end_of_baking(const Case& facts) {
  const std::optional<Experiment>& last = facts.evidence.experiment;
  const auto pace = pace_of(facts.change);
  const bool may_return = last && last->result == Experiment::Result::recovered && last->recovery_count != 0;
  return std::max(facts.change.step_due_at,
                  may_return ? last->ended_at + Steps::kDefaultBakeSteps * pace : Timestamp{});
}

Verdict judge_quiet_change(const Case& facts) {
  const Change& change = facts.change;
  if (change.is_baking()) {
    const auto grace = facts.is_work_suspect ? pace_of(change) : std::chrono::milliseconds(0);
    const bool is_blamed = change.stop && !change.stop->is_provisional();
    const bool goes_on =
        facts.now < find_end_of_baking(facts) + grace || (facts.evidence.awaits_start() && facts.can_experiment);
    return {.action = goes_on && !is_blamed ? Action::hold : Action::proceed};
  }
  if (!change.has_steps_ahead() || change.state != ChangeState::rolling_out) return {};
  if (!facts.second_canary.empty() && change.is_rollout()) return {.action = Action::add_canary};
  // The instances have only just got the change again.
  if (const auto& last = facts.evidence.experiment; last && facts.now < last->ended_at + pace_of(change))
    return hold_for(*last);
  if (change.steps->waits_for_restart && facts.evidence.awaits_start())
    return hold(errors::StepRestartNeeded{.keys = facts.evidence.restart_keys});
  return {};
}

// After its time of baking, a change is only watched for the start that it still lacks.
bool counts(const Case& facts, const Failure& failure) {
  const Change& change = facts.change;
  if (!change.is_baking()) return true;
  if (change.stop && !change.stop->is_provisional()) return false;
  const bool is_about_start =
      failure.proof == Proof::refusal ||
      (failure.symptom == Symptom::crashing && failure.proof == Proof::coincidence && !failure.is_ambiguous);
  return facts.now < find_end_of_baking(facts) + pace_of(change) || (is_about_start && facts.evidence.awaits_start());
}

}  // namespace

std::optional<Failure> select_strongest(std::vector<Failure> failures) {
  const auto strongest = std::ranges::max_element(failures, {}, [](const Failure& failure) {
    return std::tuple(!failure.stop.inconclusive, failure.has_own_key, !failure.is_ambiguous,
                      failure.symptom != Symptom::logging, failure.proof);
  });
  return strongest != failures.end() ? std::optional(std::move(*strongest)) : std::nullopt;
}

Verdict judge(const Case& facts) {
  const std::optional<Failure>& failure = facts.failure;
  const Experiment* const running = facts.change.find_running_experiment();
  const bool is_refused = failure && failure->proof == Proof::refusal &&
                          (failure->has_own_key || !facts.change.is_baking()) && !failure->stop.inconclusive;
  if (running != nullptr && !(is_refused && counts(facts, *failure))) return judge_experiment(facts, *running);
  if (!failure || !counts(facts, *failure)) return judge_quiet_change(facts);
  Verdict verdict = facts.change.is_baking() ? judge_baking(facts, *failure) : judge_in_progress(facts, *failure);
  if (verdict.action != Action::proceed || !facts.change.is_baking()) return verdict;
  return running != nullptr ? judge_experiment(facts, *running) : judge_quiet_change(facts);
}

Verdict judge_without_steps(const Change& change, Failure failure, const service::RollbackRisks& risks,
                            bool has_worked) {
  Verdict verdict{.action = Action::alert, .failure = std::move(failure), .blamed = change.number};
  if (!verdict.failure.is_universal || change.kind == ChangeKind::rollback) return verdict;
  // Only an experiment could tell which of the changes is the cause.
  verdict.failure.stop.rollback_withheld =
      risks.later_revision != 0 ? std::optional(Withheld::later_change) : find_obstacle(risks, has_worked);
  if (!verdict.failure.stop.rollback_withheld) verdict.action = Action::roll_back;
  return verdict;
}

}  // namespace cc::rollout
