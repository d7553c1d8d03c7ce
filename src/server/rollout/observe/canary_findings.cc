// The part of CanaryAnalysis that finds failures, and reads an experiment.
#include <algorithm>
#include <cmath>
#include <ranges>
#include <set>
#include <utility>

#include "server/rollout/observe/canary_internals.h"
#include "store/state/queries/queries.h"

namespace cc::rollout {
namespace {

// An upper bound of the chance that at least `hits` of `count` independent events hit, if `expected` hits are expected:
// Hoeffding, "Probability inequalities for sums of bounded random variables" (1963), theorem 1.
double tail_probability(double hits, double count, double expected) {
  if (hits <= expected) return 1;
  const double misses = count - hits;
  const double miss_term = misses > 0 ? misses * std::log((count - expected) / misses) : 0;
  return std::exp(hits * std::log(expected / hits) + miss_term);
}

}  // namespace

std::optional<CanaryAnalysis::Finding> CanaryAnalysis::evaluate_losses(const Cohort& cohort, bool assumes_worst) const {
  Finding finding;
  std::vector<Termination> losses;  // of the exposed
  std::size_t control_ends = 0, controls = 0;
  double hits = 0, count = 0, expected = 0;
  Timestamp first_newcomer = Timestamp::max();
  for (const Track* const track : cohort.witnesses) {
    std::vector<Termination> ends = track->ends;
    const bool is_silent = track->last.is_watcher && !track->is_lost && !is_present(*track);
    if (is_silent && (!track->exposed || assumes_worst)) {
      ends.push_back({.at = track->alive,
                      .lifetime = track->exposed ? track->alive - *track->exposed : Span(0),
                      .share = track->share,
                      .is_exposed = track->exposed.has_value(),
                      .is_loss = true});
    }
    for (const Termination& end : ends) {
      if (end.is_exposed && end.is_loss) losses.push_back(end);
      control_ends += end.is_exposed ? 0 : 1;
      if (end.share <= 0 || end.share >= 1) continue;  // there was nothing to compare
      hits += end.is_exposed ? 1 : 0;
      count += 1;
      expected += end.share;
    }
    if (std::ranges::any_of(ends, &Termination::is_exposed)) {
      finding.instances.push_back(&track->last);
    } else if (!track->exposed && is_present(*track)) {
      ++controls;
    }
    if (const auto newcomer = first_newcomer_.find(track->last.principal_name); newcomer != first_newcomer_.end())
      first_newcomer = std::min(first_newcomer, newcomer->second);
  }
  if (finding.instances.empty()) return std::nullopt;

  const auto count_outliving = [&](const std::vector<const Track*>& tracks, Span lifetime) {
    return static_cast<std::size_t>(std::ranges::count_if(tracks, [&](const Track* track) {
      return has_content(*track) && (assumes_worst ? is_present(*track) : !track->is_lost) && track->exposed &&
             track->alive - *track->exposed > lifetime + kQuiet;
    }));
  };
  const Span min_life = losses.empty() ? Span(0) : std::ranges::min(losses, {}, &Termination::lifetime).lifetime;
  // The instances that a label selects can have a deployment of their own.
  const bool have_successors = !losses.empty() && 4 * count_outliving(cohort.newcomers, min_life) >= 3 * losses.size();
  if (have_successors) return std::nullopt;
  if (tail_probability(hits, count, expected) <= kSignificant) return finding;

  // Too few for statistics: they must be all that got it, and clearly more than the controls that ended.
  if (losses.size() < 2 + 2 * control_ends || count_outliving(cohort.witnesses, min_life) > 0) return std::nullopt;
  const auto [first, last] = std::ranges::minmax(losses, {}, &Termination::at);
  const Span max_life = std::ranges::max(losses, {}, &Termination::lifetime).lifetime;
  const bool are_alike = max_life <= kQuiet || max_life - min_life <= std::max(2 * kJitter, max_life / 10);
  const bool resemble_crashes = !is_proven(cohort) && are_alike && first_newcomer > first.at + 2 * kJitter &&
                                (controls > 0 || max_life < 2 * kControlSilence);
  // A deployment that has replaced two instances replaces the next one at the same pace.
  const Span interval = (last.at - first.at) * 5 / 4 / static_cast<Span::rep>(losses.size() - 1) + kQuiet + kJitter;
  finding.from = last.at + (resemble_crashes ? interval : std::max(std::min(interval, 5 * kLongGrace), kLongGrace));
  return finding;
}

// An instance that says goodbye at each planned exit has crashed if it ends. Then a part of the instances is enough,
// if they crash at a higher rate than without the content, now or before. Given the number of all crashes, that of
// the exposed ones is binomial: Przyborowski and Wilenski, "Homogeneity of results in testing samples from Poisson
// series" (1940). The first seconds are also tested alone, because many contents kill at once or not at all.
std::optional<CanaryAnalysis::Finding> CanaryAnalysis::evaluate_crashes(const Cohort& cohort) const {
  constexpr std::size_t kMinCrashes = 3;
  for (const Span horizon : {Span(5'000), Span::max()}) {
    Finding finding;
    std::size_t all_crashes = 0;
    Span exposed_time{}, all_time{};
    Timestamp first = Timestamp::max(), last = Timestamp::min();
    for (const Track* const track : cohort.newcomers)
      all_crashes += track->past_ends;
    for (const Track* const track : cohort.witnesses) {
      if (!track->last.says_goodbye) continue;
      if (has_content(*track)) {
        exposed_time +=
            std::clamp(std::max(track->alive - track->last.received_at, track->max_lifetime), kJitter, horizon);
      } else if (track->max_lifetime > Span(0)) {
        exposed_time += std::clamp(track->max_lifetime, kJitter, horizon);
      }
      all_time += std::max(track->alive - std::max(track->last.first_seen_at, *started_at_ - kCrashHistory), kJitter);
      // Several ends of one instance can have one cause.
      all_crashes += track->past_ends + (track->ends.empty() ? 0 : 1);
      const auto hit = std::ranges::find_if(
          track->ends, [&](const Termination& end) { return end.is_exposed && end.lifetime <= horizon; });
      if (hit == track->ends.end()) continue;
      finding.instances.push_back(&track->last);
      first = std::min(first, hit->at);
      last = std::max(last, hit->at);
    }
    const std::size_t hits = finding.instances.size();
    if (hits < kMinCrashes) continue;
    // The past is too short to make a late crash significant. But half of a fleet does not crash by chance, unless it
    // does so at one moment, as when a machine fails.
    if (2 * hits >= cohort.witnesses.size() && hits == all_crashes && last - first > kQuiet) return finding;
    const double share = static_cast<double>(exposed_time.count()) / static_cast<double>(all_time.count());
    const auto count = static_cast<double>(all_crashes);
    if (tail_probability(static_cast<double>(hits), count, share * count) <= kSignificantCrashes) return finding;
  }
  return std::nullopt;
}

// A program may end with any status, and its library may not see which. So exits count if they follow the content.
std::optional<CanaryAnalysis::Finding> CanaryAnalysis::evaluate_exits(const Cohort& cohort) const {
  constexpr std::size_t kMinLoop = 3;
  Finding finding;
  std::vector<Termination> exits;  // The first of each instance.
  std::size_t longest_loop = 0;
  double other_exits = 0, expected = 0;
  for (const Track* const track : cohort.witnesses) {
    const bool has_exited = !track->prompt_exits.empty() || track->last_other_exit > *started_at_ - kLongGrace / 2;
    if (has_exited) expected += track->prompt_exits.empty() ? track->share : track->prompt_exits.front().share;
    if (track->prompt_exits.empty()) {
      other_exits += has_exited ? 1 : 0;
      continue;
    }
    finding.instances.push_back(&track->last);
    exits.push_back(track->prompt_exits.front());
    longest_loop = std::max(longest_loop, track->prompt_exits.size());
  }
  if (exits.empty()) return std::nullopt;
  const auto hits = static_cast<double>(exits.size());
  const bool has_steps = round_.step_duration && !round_.is_published;
  if (has_steps && expected > 0 && expected < hits &&
      tail_probability(hits, hits + other_exits, expected) <= kSignificant && cohort.newcomers.empty())
    return finding;
  const auto [shortest, longest] = std::ranges::minmax(exits, {}, &Termination::lifetime);
  if (std::ranges::any_of(cohort.all, [&](const Track* track) {
        return has_content(*track) && track->exposed && is_present(*track) && !track->last.has_left &&
               track->alive - *track->exposed > longest.lifetime + kQuiet;
      }))
    return std::nullopt;
  if (longest_loop >= kMinLoop) {
    finding.kind = Stop::Kind::restarting;
    return finding;
  }
  // A deployment ends others too, or brings new instances. It would end the next one at the same pace.
  const bool are_alike = longest.lifetime - shortest.lifetime <= std::max(2 * kJitter, longest.lifetime / 10);
  if (!has_steps || exits.size() < 2 || other_exits > 0 || (!are_alike && !cohort.newcomers.empty()))
    return std::nullopt;
  const auto [first, last] = std::ranges::minmax(exits, {}, &Termination::at);
  finding.from = last.at + (last.at - first.at) * 5 / 4 / static_cast<Span::rep>(exits.size() - 1) + kQuiet + kJitter;
  return finding;
}

std::optional<CanaryAnalysis::Finding> CanaryAnalysis::evaluate_work(const Cohort& cohort) const {
  const auto work = work_.find(cohort.key);
  const auto verdict = work != work_.end() ? work->second.find_verdict() : std::nullopt;
  if (!verdict) return std::nullopt;
  std::vector<std::pair<WorkAnalysis::Member, const ClientInstance*>> exposed;
  std::size_t size = 0;
  for (const Track* const track : cohort.all) {
    const auto member = track->is_lost ? std::nullopt : work->second.find_member(track->last, *verdict);
    size += member ? 1 : 0;
    if (member && member->has_content) exposed.emplace_back(*member, &track->last);
  }
  if (exposed.empty()) return std::nullopt;
  std::ranges::stable_sort(exposed, std::greater(), [](const auto& entry) { return entry.first.score; });
  Finding finding{.instances = {},
                  .kind = to_stop_kind(verdict->symptom),
                  .observed_share = verdict->evidence.observed_share(),
                  .expected_share = verdict->evidence.expected_share(),
                  .symptom = verdict->symptom,
                  .proof = Failure::Proof::one_instance,
                  .troubled_count = 1,
                  .has_controls = verdict->has_controls,
                  .is_settled = size == 1 || verdict->evidence.score >= kBakingAlarmScore};
  for (const auto& [member, instance] : exposed)
    finding.instances.push_back(instance);
  if (!verdict->is_shared) return finding;
  // A small rise shows only in the sum of all.
  const auto is_troubled = [&](const auto& entry) {
    return entry.first.score >= std::max(kSuspectScore, exposed.front().first.score / 2);
  };
  const auto troubled = static_cast<std::size_t>(std::ranges::count_if(exposed, is_troubled));
  finding.troubled_count = troubled >= 2 ? troubled : exposed.size();
  // A deployment may have reached them before the controls.
  const bool are_new = std::ranges::all_of(exposed | std::views::take(finding.troubled_count) | std::views::drop(1),
                                           [](const auto& entry) { return entry.first.has_new_process; });
  finding.proof = verdict->has_controls && !are_new ? Failure::Proof::comparison : Failure::Proof::coincidence;
  return finding;
}

// Two deployments, or two restarts of a proxy, also end an instance twice. But they end others as well.
std::vector<const ClientInstance*> CanaryAnalysis::find_looping(const Cohort& cohort) const {
  std::vector<Termination> all_ends;
  std::size_t controls = 0, ended = 0;  // instances with ends
  Span max_lifetime{};
  for (const Track* const track : cohort.witnesses) {
    all_ends.insert(all_ends.end(), track->ends.begin(), track->ends.end());
    controls += std::ranges::all_of(track->ends, &Termination::is_exposed) ? 0 : 1;
    ended += track->ends.empty() ? 0 : 1;
    max_lifetime = std::max(max_lifetime, track->max_lifetime);
  }
  // No deployment ends a process without the goodbye that it has promised.
  const bool are_crashes =
      std::ranges::all_of(cohort.witnesses, [](const Track* track) { return track->last.says_goodbye; });
  const bool has_run_long = !are_crashes && round_.step_duration && max_lifetime >= *round_.step_duration * 3 / 2;
  if ((controls > 0 && 4 * controls >= cohort.witnesses.size()) ||
      (has_run_long && 4 * ended >= 3 * cohort.witnesses.size()))
    return {};

  // At the same moment as a control, or as an instance that had got the content in an earlier step.
  const auto has_other_cause = [&](const Termination& end) {
    return std::ranges::any_of(all_ends, [&](const Termination& other) {
      return std::chrono::abs(other.at - end.at) <= kQuiet &&
             (!other.is_exposed ||
              (has_run_long && std::chrono::abs(other.lifetime - end.lifetime) > *round_.step_duration / 2 + kJitter &&
               std::chrono::abs(other.at - end.at) < std::chrono::abs(other.lifetime - end.lifetime) / 2));
    });
  };
  const auto is_loop = [](const Termination& previous, const Termination& next) {
    return previous.is_exposed && next.is_exposed && next.at - previous.at < kLoop;
  };
  std::vector<const ClientInstance*> looping;
  for (const Track* const track : round_.awaits_start ? cohort.all : cohort.witnesses) {
    const auto loop = std::ranges::adjacent_find(track->ends, is_loop);
    if (loop == track->ends.end()) continue;
    // No proxy restarts as often as a program can.
    const auto explained = std::count_if(loop, track->ends.end(), has_other_cause);
    if (explained == 0 || track->ends.end() - loop - explained > 2) looping.push_back(&track->last);
  }
  return looping;
}

bool CanaryAnalysis::has_failed_start(const Track& track) const {
  const ClientInstance& instance = track.last;
  if (instance.processes.empty())
    return track.ends.size() >= 2 && track.ends.back().is_exposed && track.ends.back().lifetime < half_pace();
  return std::ranges::any_of(instance.processes, [&](const ProcessRecord& process) {
    return !process.has_said_goodbye && !is_running(process, round_.now) &&
           process.started_at > std::max(*started_at_ + kJitter, instance.received_at - kJitter) &&
           process.last_alive_at - process.started_at < half_pace();
  });
}

// Crashes follow the content if they come as soon as it does, or after the same time with it. A start can also fail
// because of a deployment, and processes that crash at one moment may have lost their database.
bool CanaryAnalysis::follows_content(const Cohort& cohort, const Finding& finding) const {
  const std::set<const ClientInstance*> accused(finding.instances.begin(), finding.instances.end());
  std::vector<Termination> ends;
  std::size_t prompt_count = 0;
  bool have_failed_starts = false;
  for (const Track* const track : cohort.all) {
    if (!accused.contains(&track->last)) continue;
    const auto end = std::ranges::find_if(track->ends, &Termination::is_exposed);
    const bool is_prompt = end != track->ends.end() && track->last.first_seen_revision < subject_.since_revision &&
                           !round_.experiment && end->at - track->last.received_at < half_pace();
    prompt_count += is_prompt || !track->prompt_exits.empty() ? 1 : 0;
    if (end != track->ends.end()) ends.push_back(*end);
    have_failed_starts = have_failed_starts || has_failed_start(*track);
  }
  if (2 * prompt_count > accused.size()) return true;
  if (have_failed_starts || ends.empty()) return false;
  const auto [first, last] = std::ranges::minmax(ends, {}, &Termination::at);
  const auto [shortest, longest] = std::ranges::minmax(ends, {}, &Termination::lifetime);
  return shortest.lifetime >= half_pace() &&
         (ends.size() == 1 || last.at - first.at > std::max(kQuiet, (longest.lifetime - shortest.lifetime) / 2));
}

std::vector<CanaryAnalysis::Finding> CanaryAnalysis::evaluate(const Cohort& cohort) const {
  Finding refusal{.instances = {}, .kind = Stop::Kind::refused, .proof = Failure::Proof::refusal};
  for (const Track* const track : cohort.all) {
    if (has_refused(*track)) refusal.instances.push_back(&track->last);
  }
  std::vector<Finding> findings;
  for (std::optional<Finding> finding :
       {std::optional(std::move(refusal)),
        std::optional(Finding{.instances = find_looping(cohort), .kind = Stop::Kind::restarting}),
        evaluate_crashes(cohort), evaluate_work(cohort), evaluate_losses(cohort, false), evaluate_exits(cohort)}) {
    if (!finding || finding->instances.empty() || round_.now < finding->from) continue;
    if (finding->symptom == Symptom::crashing && finding->kind != Stop::Kind::refused &&
        !follows_content(cohort, *finding))
      finding->proof = Failure::Proof::coincidence;
    findings.push_back(*std::move(finding));
  }
  return findings;
}

// Without controls, instances that have only gone silent may be cut off or shut down. That is not so if one has
// started again, or if those that promise a goodbye have ended one after the other.
bool CanaryAnalysis::is_silence(const Cohort& cohort) const {
  constexpr Span kMaxPoll{15'000};
  Timestamp first = Timestamp::max(), last = Timestamp::min();
  for (const Track* const track : cohort.witnesses) {
    for (const Termination& end : track->ends) {
      if (!end.is_loss || track->started > end.at + kJitter) return false;
      if (!track->last.says_goodbye) continue;
      first = std::min(first, end.at);
      last = std::max(last, end.at);
    }
  }
  return first >= last || last - first <= kMaxPoll;
}

TeamLookup make_team_lookup(const state::Queries& queries) {
  return [&queries](const std::string& application) {
    return queries.get_application(application).value_or(Application{}).team;
  };
}

Failure CanaryAnalysis::to_failure(const Cohort& cohort, const Finding& finding) const {
  const auto is_own = [&](const ClientInstance* instance) { return has_own_key(*instance); };
  const auto is_control = [&](const Track* track) { return !has_content(*track) && is_present(*track); };
  Failure failure{.stop = {.kind = finding.kind,
                           .instance_count = finding.instances.size(),
                           .observed_share = finding.observed_share,
                           .expected_share = finding.expected_share},
                  .symptom = finding.symptom,
                  .proof = finding.proof,
                  .witness = finding.instances.front()->program_key(),
                  .has_own_key = std::ranges::any_of(finding.instances, is_own),
                  .is_ambiguous = round_.is_published && (finding.kind == Stop::Kind::idle ||
                                                          (finding.kind == Stop::Kind::lost && is_silence(cohort))),
                  .has_controls = finding.symptom == Symptom::crashing ? std::ranges::any_of(cohort.all, is_control)
                                                                       : finding.has_controls,
                  .is_settled = finding.is_settled};
  for (const ClientInstance* const instance : finding.instances | std::views::take(Stop::kMaxListedInstances))
    failure.stop.instances.push_back(printable_name(*instance));
  for (const ClientInstance* const instance :
       finding.instances | std::views::take(std::min(finding.troubled_count, 2 * Experiment::kMaxGroupSize))) {
    const std::string& name = instance->name_or_ip();
    if (is_valid_member_name(name) && !has_name(failure.troubled, name)) failure.troubled.push_back(name);
  }
  return failure;
}

std::vector<Failure> CanaryAnalysis::find_failures(const TeamLookup& find_team) const {
  std::vector<Failure> failures;
  std::set<std::string> applications;
  std::set<const ClientInstance*> broken;  // They refuse the content, or crash on it.
  for (const Cohort& cohort : cohorts()) {
    for (const Finding& finding : evaluate(cohort)) {
      failures.push_back(to_failure(cohort, finding));
      failures.back().stop.inconclusive = cohort.key.first;
      for (const ClientInstance* const instance : finding.instances) {
        if (!instance->access_key_application.empty()) applications.insert(instance->access_key_application);
        // Silence alone may be a shutdown, unless the program has promised a goodbye.
        if (finding.symptom == Symptom::crashing && finding.proof >= Failure::Proof::comparison &&
            (finding.kind != Stop::Kind::lost || instance->says_goodbye))
          broken.insert(instance);
      }
    }
  }
  if (failures.empty()) return failures;
  const auto has_two_teams = [&] {
    if (applications.size() < 2) return false;
    const std::string team = find_team ? find_team(*applications.begin()) : "";
    return team.empty() ||
           std::ranges::any_of(applications, [&](const auto& other) { return find_team(other) != team; });
  };
  const bool lacks_teams = subject_.is_shared && !has_two_teams();
  const bool has_survivor = std::ranges::any_of(tracks_ | std::views::values, [&](const Track& track) {
    const bool may_run = track.last.is_watcher ? track.is_unseen || (!track.is_lost && !track.last.has_left)
                                               : reports_without_polling(track);
    return has_own_key(track.last) && may_run && !broken.contains(&track.last);
  });
  const bool has_broken =
      std::ranges::any_of(broken, [&](const ClientInstance* instance) { return has_own_key(*instance); });
  for (Failure& failure : failures) {
    failure.stop.inconclusive = failure.stop.inconclusive || lacks_teams;
    failure.is_universal =
        failure.has_own_key && has_broken && !has_survivor && !round_.has_missing_nodes && !round_.is_warming_up;
  }
  return failures;
}

Trial CanaryAnalysis::observe_trial() const {
  Trial trial;
  const auto weigh = [](const Trial& each) {
    double total = 0;
    for (const Trial::Window& window : each.windows)
      total += window.withheld.total;
    return total;
  };
  for (const WorkAnalysis& work : work_ | std::views::values) {
    if (weigh(work.trial()) > weigh(trial)) trial = work.trial();
  }
  if (!round_.experiment || round_.experiment->symptom != Symptom::crashing) return trial;
  const Experiment& experiment = *round_.experiment;
  const auto find_start = [&](const Track& track) {
    Timestamp start = track.last.processes.empty() ? track.started : Timestamp::max();
    for (const ProcessRecord& process : track.last.processes) {
      if (is_running(process, round_.now)) start = std::min(start, process.started_at);
    }
    if (!track.last.restart_times.empty()) start = std::max(start, track.last.restart_times.back());
    return is_present(track) ? std::max(start, experiment.started_at) : Timestamp::max();
  };
  const auto has_crashed_since = [&](const Track& track, Timestamp time) {
    const bool has_restarted = !track.last.restart_times.empty() && track.last.restart_times.back() > time;
    return has_restarted || (!is_present(track) && !track.last.has_left && track.is_lost && track.alive > time);
  };
  Timestamp first_good_start = Timestamp::max();
  for (const Track& track : tracks_ | std::views::values) {
    if (!has_name(experiment.withheld, track.last.name_or_ip()) || (round_.withholds_content && has_content(track)))
      continue;
    if (const Timestamp start = find_start(track); start <= track.alive - half_pace()) {
      ++trial.withheld_running;
      first_good_start = std::min(first_good_start, start);
    } else if (has_crashed_since(track, experiment.started_at + kQuiet)) {
      ++trial.withheld_crashing;
    }
  }
  for (const Track& track : tracks_ | std::views::values) {
    if (!has_name(experiment.kept, track.last.name_or_ip())) continue;
    if (find_start(track) <= track.alive - half_pace()) {
      ++trial.kept_running;
    } else if (has_crashed_since(track, first_good_start)) {
      ++trial.kept_crashing;
    }
  }
  return trial;
}

}  // namespace cc::rollout
