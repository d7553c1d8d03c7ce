#include "server/rollout/judge/work_verdict.h"

#include <algorithm>
#include <cmath>
#include <tuple>
#include <utility>
#include <vector>

namespace cc::rollout {
namespace {

// The censored ratio of one window. An instance that is being drained is unhealthy or idle for half a minute, so those
// symptoms need four windows.
constexpr double kMaxRatio = 3, kMaxDrainingRatio = 2.3;
// A window that shows nothing wrong always lowers the score, so that a suspicion ends even without traffic.
constexpr double kMinRelief = 0.5;
constexpr double kMaxScore = kBakingAlarmScore + kMaxRatio;  // So a long trouble is forgotten as fast as a short one.
constexpr double kTwoWindows = 4.5;
// The past of an instance counts as if it also had this many requests of the whole fleet.
constexpr double kPriorRequests = 20;
constexpr double kChecksPerWindow = 5;
// Without controls, neither a past nor an excuse makes it usual that more than this fails.
constexpr double kMaxUsualFailures = 0.5;

using Group = std::span<const WorkObservation* const>;

// What a group is compared with, for one symptom.
struct Reference {
  Tally controls{}, controls_past{}, all_past{};
  bool has_controls = false;  // They may have had no work in this window.
  double excuse = 0;          // See WorkScores::excuses.
};

double ratio(double part, double whole) {
  return whole > 0 ? part / whole : 0;
}

double standard_error(double share, double count) {
  return std::sqrt((share * (1 - share) + 1 / (count + 1)) / (count + 1));
}

Tally tally_checks(double bad_seconds, double seconds) {
  return seconds < 0.1 ? Tally() : Tally{kChecksPerWindow * bad_seconds / seconds, kChecksPerWindow};
}

// The controls get a lower threshold, so that a shift which all share never counts for the others alone.
double worse_factor(const WorkObservation& instance) {
  return instance.has_change ? 3 : 2;
}

// All requests of a window count as slow if their mean is several times the instance's own.
double count_slow(const WorkObservation& instance) {
  constexpr double kMinRequests = 10, kMinDelayMs = 10;
  const Work &now = instance.now, &past = instance.past;
  const bool is_delayed =
      now.timed >= kMinRequests && past.timed >= kMinRequests && past.duration_ms > 0 &&
      now.duration_ms / now.timed > worse_factor(instance) * (past.duration_ms / past.timed + kMinDelayMs);
  return is_delayed ? now.timed : now.slow;
}

bool logs_more(const WorkObservation& instance) {
  const double usual = instance.now.logged_seconds * ratio(instance.past.logged_errors, instance.past.logged_seconds);
  return instance.now.logged_errors > worse_factor(instance) * (usual + 0.5);
}

Tally tally_past(Symptom symptom, const Work& past) {
  if (symptom == Symptom::idle || symptom == Symptom::logging) return {};
  return tally(symptom, {.now = past});
}

// With `trims`, it leaves out the instance that is most in excess.
struct Sums {
  double observed = 0, expected = 0, total = 0, past_total = 0;
};
Sums sum_group(Group group, bool trims, const auto& measure) {
  Sums sum, worst;
  for (const WorkObservation* const instance : group) {
    const Sums one = measure(*instance);
    sum = {sum.observed + one.observed, sum.expected + one.expected, sum.total + one.total,
           sum.past_total + one.past_total};
    if (trims && one.observed - one.expected > worst.observed - worst.expected) worst = one;
  }
  return {sum.observed - worst.observed, sum.expected - worst.expected, sum.total - worst.total,
          sum.past_total - worst.past_total};
}

double smooth_past_share(const Tally& past, const Reference& reference) {
  return (past.bad + kPriorRequests * reference.all_past.share()) / (past.total + kPriorRequests);
}

// How much the share has moved for reasons other than the change. A fall counts only at the end of an outage.
double find_shift(const Reference& reference) {
  if (reference.controls.total <= 0) return reference.excuse;
  const double past = smooth_past_share(reference.controls_past, reference);
  return past > 0.25 ? reference.controls.share() - past : std::max(0.0, reference.controls.share() - past);
}

WorkScore weigh_requests(Symptom symptom, Group group, bool trims, const Reference& reference) {
  const Sums sums = sum_group(group, trims, [&](const WorkObservation& instance) {
    const Tally now = tally(symptom, instance), past = tally_past(symptom, instance.past);
    return Sums{now.bad, now.total * smooth_past_share(past, reference), now.total, past.total};
  });
  if (sums.total < 0.5) return {};
  // An instance without a past is measured by the fleet's, and a fleet without one by the controls.
  const Tally &controls = reference.controls, &past = reference.all_past;
  const double known = std::max(
      {sums.past_total, std::min(past.total, 10 * kPriorRequests), past.total < kPriorRequests ? controls.total : 0});
  if (known < 1 && symptom != Symptom::failing) return {};
  const double shift = find_shift(reference);
  double expected = std::clamp(sums.expected / sums.total + shift, 0.0, 1.0);
  const bool has_moved = std::abs(shift) > 0.05 && controls.total > 0;
  const double doubt =
      standard_error(expected, known) / 2 + (has_moved ? standard_error(controls.share(), controls.total) : 0);
  double usual = expected + doubt + 0.1 * std::min(expected, 1 - expected) + 0.001;
  if (symptom == Symptom::failing && (!reference.has_controls || (known < 1 && reference.excuse == 0))) {
    expected = std::min(expected, kMaxUsualFailures);
    usual = known < 1 ? kMaxUsualFailures : std::min(usual, kMaxUsualFailures + 0.1);
  }
  const double worse_odds = 3 * usual / (1 - usual) + 0.02;
  return {.score = usual > 0.95 ? 0 : weigh_tally({sums.observed, sums.total}, usual, worse_odds / (1 + worse_odds)),
          .total = sums.total,
          .observed = sums.observed,
          .expected = expected * sums.total};
}

// During a deployment some instances are always unhealthy or noisy, so only most of a group is a symptom.
WorkScore weigh_checks(Symptom symptom, Group group, bool trims, const Reference& reference) {
  const Sums sums = sum_group(group, trims, [&](const WorkObservation& instance) {
    const Tally now = tally(symptom, instance), past = tally_past(symptom, instance.past);
    return Sums{now.bad, now.total * (past.total > 0 ? past : reference.all_past).share(), now.total};
  });
  if (sums.total < 0.1) return {};
  const double excuse = symptom == Symptom::unhealthy ? std::min(reference.excuse, 0.4) : reference.excuse;
  const double expected =
      std::max(sums.expected / sums.total, reference.controls.total > 0 ? reference.controls.share() : excuse);
  const double score = weigh_tally({kChecksPerWindow * sums.observed / sums.total, kChecksPerWindow},
                                   0.2 + 0.8 * std::min(expected, 0.5), 0.8 + 0.2 * std::min(expected, 0.5));
  return {expected >= 0.5 ? 0 : std::min(kMaxDrainingRatio, score), sums.total, sums.observed, expected * sums.total};
}

// Compares two Poisson rates: half of the quietest past, and a twentieth of it.
WorkScore weigh_traffic(Group group, bool trims, const Reference& reference) {
  constexpr double kUsual = 0.5, kCeased = 0.05;
  const double trend = 1 - (reference.controls.total > 0 ? reference.controls.share() : reference.excuse);
  // The excess is in missing requests, so the roles are swapped.
  const Sums sums = sum_group(group, trims, [&](const WorkObservation& instance) {
    const double at_past_rate = instance.min_past_rate * instance.now.counted_seconds;
    return Sums{trend * at_past_rate, instance.now.completed, at_past_rate};
  });
  const double usual = sums.observed, completed = sums.expected;
  return {.score = std::min(kMaxDrainingRatio, completed * std::log(kCeased / kUsual) + (kUsual - kCeased) * usual),
          .total = sums.total,
          .observed = std::max(0.0, sums.total - completed),
          .expected = sums.total - usual};
}

WorkScore weigh(Symptom symptom, Group group, bool trims, const Reference& reference) {
  if (symptom == Symptom::idle) return weigh_traffic(group, trims, reference);
  if (symptom == Symptom::unhealthy || symptom == Symptom::logging)
    return weigh_checks(symptom, group, trims, reference);
  return weigh_requests(symptom, group, trims, reference);
}

double add_score(double sum, double window) {
  return std::clamp(sum + (window > 0 ? window : std::clamp(window, -kMaxRatio, -kMinRelief)), 0.0, kMaxScore);
}

WorkScore add_work(const WorkScore& sum, const WorkScore& window) {
  return {sum.score, sum.total + window.total, sum.observed + window.observed, sum.expected + window.expected};
}

void add_window(WorkScore& sum, const WorkScore& window) {
  sum = add_work(sum, window);
  sum.score = add_score(sum.score, window.score);
  if (sum.score <= 0) sum = {};
}

Reference make_reference(Symptom symptom, std::span<const WorkObservation> instances) {
  Reference reference;
  double controls_completed = 0;
  for (const WorkObservation& instance : instances) {
    const Tally past = tally_past(symptom, instance.past);
    reference.all_past += past;
    if (instance.has_change) continue;
    const Work& now = instance.now;
    reference.has_controls =
        reference.has_controls || now.counted_seconds + now.checked_seconds + now.logged_seconds > 0;
    reference.controls_past += past;
    controls_completed += now.completed;
    // Requests can move from one control to another, so only their sum can be missing.
    reference.controls +=
        symptom != Symptom::idle
            ? tally(symptom, instance)
            : Tally{0, now.counted_seconds * ratio(instance.past.completed, instance.past.counted_seconds)};
  }
  if (symptom == Symptom::idle) reference.controls.bad = std::max(0.0, reference.controls.total - controls_completed);
  return reference;
}

// `exposed` is the window of all instances with the change.
double update_excuse(const Reference& reference, const WorkScore& exposed) {
  if (reference.controls.total > 0) {
    const double weight = std::min(1.0, reference.controls.total / kPriorRequests);
    const double rise = reference.controls.share() - smooth_past_share(reference.controls_past, reference);
    return std::lerp(reference.excuse, std::max(0.0, rise), weight);
  }
  if (reference.has_controls || exposed.total <= 0) return reference.excuse;
  const double share = exposed.observed_share();
  const double rise = share + 2 * standard_error(share, exposed.total) - reference.all_past.share();
  return std::clamp(rise, 0.0, reference.excuse);
}

// The fix for an outage must get through, so instances that recover with the change end the hold.
double weigh_outage(Symptom symptom, Group controls, const Reference& reference, const WorkScore& exposed) {
  const double share = reference.controls.share(), own = exposed.observed_share();
  const double doubt = std::hypot(standard_error(share, reference.controls.total), standard_error(own, exposed.total));
  if (exposed.total > 0 && own < 0.8 * share && own < share - doubt) return -kMaxRatio;
  return weigh(symptom, controls, false, {.all_past = reference.all_past}).score;
}

// Returns true if one instance has all the trouble, and the others would have shown it.
bool is_one_bad_host(const GroupScore& group) {
  constexpr double kMinExpected = 4;
  const WorkScore &all = group.all, &others = group.others_in_all;
  const double others_excess = others.observed - others.expected;
  const double worst_share = ratio(all.observed - all.expected - others_excess, all.total - others.total);
  return others.total * worst_share >= kMinExpected && others_excess < others.total * worst_share / 4;
}

}  // namespace

void Work::add(const Work& other, double part) {
  for (const auto member : {&Work::counted_seconds, &Work::completed, &Work::failed, &Work::declined, &Work::timed,
                            &Work::slow, &Work::duration_ms, &Work::checked_seconds, &Work::unhealthy_seconds,
                            &Work::logged_seconds, &Work::logged_errors})
    this->*member += part * other.*member;
}

Tally& Tally::operator+=(const Tally& other) {
  bad += other.bad;
  total += other.total;
  return *this;
}

Tally tally(Symptom symptom, const WorkObservation& instance) {
  const Work& work = instance.now;
  switch (symptom) {
    case Symptom::failing:
      return {work.failed, work.completed};
    case Symptom::declining:
      return {work.declined, work.completed};
    case Symptom::slow:
      return {count_slow(instance), work.timed};
    case Symptom::unhealthy:
      return tally_checks(work.unhealthy_seconds, work.checked_seconds);
    case Symptom::logging:
      return tally_checks(logs_more(instance) ? work.logged_seconds : 0, work.logged_seconds);
    case Symptom::idle: {
      const double usual = instance.min_past_rate * work.counted_seconds;
      return {std::max(0.0, usual - work.completed), usual};
    }
    case Symptom::crashing:
      break;
  }
  std::unreachable();
}

double weigh_tally(const Tally& work, double usual, double worse) {
  return std::clamp(work.bad * std::log(worse / usual) + (work.total - work.bad) * std::log((1 - worse) / (1 - usual)),
                    -kMaxRatio, kMaxRatio);
}

void weigh_window(WorkScores& scores, std::span<WorkObservation> instances) {
  std::array<std::vector<const WorkObservation*>, kMaxGroups> groups;
  std::vector<const WorkObservation*> controls;
  for (const WorkObservation& instance : instances) {
    if (!instance.has_change) controls.push_back(&instance);
    for (std::size_t group = 0; instance.has_change && instance.groups >> group != 0; ++group)
      if ((instance.groups >> group & 1) != 0) groups[group].push_back(&instance);
  }
  double outage = -kMaxRatio;
  for (std::size_t index = 0; index < kWorkSymptomCount; ++index) {
    const auto symptom = static_cast<Symptom>(index);
    Reference reference = make_reference(symptom, instances);
    reference.excuse = scores.excuses[index];
    for (WorkObservation& instance : instances) {
      const WorkObservation* const alone = &instance;
      double& score = instance.scores[index];
      score = instance.has_change ? add_score(score, weigh(symptom, {&alone, 1}, false, reference).score) : 0;
    }
    WorkScore exposed;
    for (std::size_t number = 0; number < kMaxGroups; ++number) {
      const Group group = groups[number];
      GroupScore& sum = scores.groups[number][index];
      const WorkScore all = weigh(symptom, group, false, reference);
      const WorkScore others = group.size() < 2 ? WorkScore() : weigh(symptom, group, true, reference);
      add_window(sum.all, all);
      add_window(sum.others, others);
      sum.others_in_all = sum.all.score > 0 ? add_work(sum.others_in_all, others) : WorkScore();
      const auto high =
          std::ranges::count_if(group, [&](const auto* each) { return each->scores[index] >= kTwoWindows; });
      sum.has_two_scores = high >= 2 && 2 * high >= std::ssize(group);
      if (number == 0) exposed = all;
    }
    scores.excuses[index] = update_excuse(reference, exposed);
    scores.controls_total[index] =
        reference.has_controls ? 0.7 * scores.controls_total[index] + reference.controls.total : 0;
    if (!reference.has_controls ||
        (symptom != Symptom::failing && symptom != Symptom::slow && symptom != Symptom::unhealthy))
      continue;
    if (const double score = weigh_outage(symptom, controls, reference, exposed); score > outage) {
      outage = score;
      if (score > 0) scores.is_outage_severe = symptom != Symptom::slow && reference.controls.share() >= 0.45;
    }
  }
  scores.outage_score = std::min(add_score(scores.outage_score, outage), kTwoWindows + kMaxRatio - kMinRelief);
  scores.outage_windows = scores.outage_score > 0 ? scores.outage_windows + 1 : 0;
}

std::optional<WorkVerdict> find_verdict(const WorkScores& scores, double min_score) {
  constexpr double kMinExpected = 3;
  // A trouble with another cause must not hide one that may have none.
  const auto gravity = [&](const WorkVerdict& verdict) {
    const bool is_excused = scores.excuses[std::to_underlying(verdict.symptom)] > 0.25;
    return std::tuple(verdict.symptom != Symptom::logging, !is_excused, verdict.is_shared,
                      verdict.symptom != Symptom::idle, verdict.evidence.score);
  };
  std::optional<WorkVerdict> gravest;
  for (std::size_t number = 0; number < kMaxGroups; ++number) {
    for (std::size_t index = 0; index < kWorkSymptomCount; ++index) {
      const GroupScore& group = scores.groups[number][index];
      if (group.all.score < min_score) continue;
      const bool do_others_share = group.others.score >= min_score * kTwoWindows / kAlarmScore;
      WorkVerdict verdict{.symptom = static_cast<Symptom>(index),
                          .group = number,
                          .evidence = do_others_share ? group.others : group.all,
                          .is_shared = do_others_share || group.has_two_scores};
      if (!verdict.is_shared && is_one_bad_host(group)) continue;
      verdict.evidence.score = group.all.score;
      verdict.has_controls =
          scores.controls_total[index] * (verdict.evidence.observed_share() - verdict.evidence.expected_share()) >=
          kMinExpected;
      if (!gravest || gravity(verdict) > gravity(*gravest)) gravest = verdict;
    }
  }
  return gravest;
}

bool is_outage(const WorkScores& scores) {
  constexpr std::uint32_t kMaxMildWindows = 18;
  return scores.outage_score >= kTwoWindows && (scores.is_outage_severe || scores.outage_windows < kMaxMildWindows);
}

}  // namespace cc::rollout
