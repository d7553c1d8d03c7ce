#include "server/node/leader/changes/work_verdict.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

namespace cc::node {
namespace {

// The censored ratio of one window. An instance that is being drained is unhealthy or idle for half a minute, so those
// symptoms need four windows.
constexpr double kMaxRatio = 3, kMaxDrainingRatio = 2.3;
// A window that shows nothing wrong always lowers the score, so that a suspicion ends even without traffic.
constexpr double kMinRelief = 0.5;
// The past of an instance counts as if it also had this many requests of the whole fleet.
constexpr double kPriorRequests = 20;

using Group = std::vector<const WorkObservation*>;

// The sums of the instances without the change, and the past of all.
struct Reference {
  Work controls{}, controls_past{}, all_past{};
  double controls_usual = 0;  // the requests that the controls would have had at their past rates
};

double ratio(double part, double whole) {
  return whole > 0 ? part / whole : 0;
}

double standard_error(double share, double count) {
  return std::sqrt((share * (1 - share) + 1 / (count + 1)) / (count + 1));
}

double binomial_log_ratio(double hits, double count, double usual, double worse) {
  return hits * std::log(worse / usual) + (count - hits) * std::log((1 - worse) / (1 - usual));
}

// Sums {observed, expected, total} over the group. With `trims`, it leaves out the instance that is most in excess.
struct Sums {
  double observed = 0, expected = 0, total = 0, past_total = 0;
};
Sums sum_group(const Group& group, bool trims, const auto& measure) {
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

WorkScore weigh_requests(const Group& group, bool trims, const Reference& reference, double Work::* bad) {
  const Work &controls = reference.controls, &past = reference.all_past;
  const double fleet_share = ratio(past.*bad, past.completed);
  const auto past_share = [&](const Work& work) {
    return (work.*bad + kPriorRequests * fleet_share) / (work.completed + kPriorRequests);
  };
  const Sums sums = sum_group(group, trims, [&](const WorkObservation& instance) {
    if (bad == &Work::slow && instance.past.counted_seconds == 0) return Sums{};  // It is new, and may be warming up.
    return Sums{instance.now.*bad, instance.now.completed * past_share(instance.past), instance.now.completed,
                instance.past.completed};
  });
  // An instance without a past is measured by the fleet's, and a fleet without one by the controls.
  const double known = std::max({sums.past_total, std::min(past.completed, 10 * kPriorRequests),
                                 past.completed < kPriorRequests ? controls.completed : 0});
  if (sums.total < 0.5 || known < 1) return {};
  const double controls_share = ratio(controls.*bad, controls.completed);
  const double rise = std::max(0.0, controls_share - past_share(reference.controls_past));
  const double expected = std::min(1.0, sums.expected / sums.total + rise);
  const double doubt =
      standard_error(expected, known) / 2 + (rise > 0.05 ? standard_error(controls_share, controls.completed) : 0);
  const double usual = expected + doubt + 0.1 * std::min(expected, 1 - expected) + 0.001;
  if (usual > 0.95) return {};
  const double worse_odds = 3 * usual / (1 - usual) + 0.02;
  return {
      .score = std::min(kMaxRatio, binomial_log_ratio(sums.observed, sums.total, usual, worse_odds / (1 + worse_odds))),
      .completed = sums.total,
      .observed = sums.observed,
      .expected = expected * sums.total};
}

// During a deployment some instances are always unhealthy, so only most of a group is a symptom.
WorkScore weigh_health(const Group& group, bool trims, const Reference& reference) {
  constexpr double kChecksPerWindow = 5;
  const auto share = [](const Work& work) { return ratio(work.unhealthy_seconds, work.checked_seconds); };
  const Sums sums = sum_group(group, trims, [&](const WorkObservation& instance) {
    const Work& past = instance.past.checked_seconds > 0 ? instance.past : reference.all_past;
    return Sums{instance.now.unhealthy_seconds, instance.now.checked_seconds * share(past),
                instance.now.checked_seconds};
  });
  const double expected = std::max(ratio(sums.expected, sums.total), share(reference.controls));
  if (sums.total < 0.1 || expected >= 0.5) return {};
  const double log_ratio = binomial_log_ratio(kChecksPerWindow * sums.observed / sums.total, kChecksPerWindow,
                                              0.2 + 0.8 * expected, 0.8 + 0.2 * expected);
  return {.score = std::min(kMaxDrainingRatio, log_ratio)};
}

// Compares two Poisson rates: half of the quietest past, and a twentieth of it.
WorkScore weigh_traffic(const Group& group, bool trims, const Reference& reference) {
  constexpr double kUsual = 0.5, kCeased = 0.05;
  const double trend =
      reference.controls_usual > 0 ? std::min(1.0, reference.controls.completed / reference.controls_usual) : 1;
  // The excess is in missing requests, so the roles are swapped.
  const Sums sums = sum_group(group, trims, [&](const WorkObservation& instance) {
    return Sums{trend * instance.min_past_rate * instance.now.counted_seconds, instance.now.completed};
  });
  const double usual = sums.observed, completed = sums.expected;
  return {.score = std::min(kMaxDrainingRatio, completed * std::log(kCeased / kUsual) + (kUsual - kCeased) * usual)};
}

void add_window(WorkScore& sum, const WorkScore& window) {
  sum = {.score = sum.score + (window.score > 0 ? window.score : std::clamp(window.score, -kMaxRatio, -kMinRelief)),
         .completed = sum.completed + window.completed,
         .observed = sum.observed + window.observed,
         .expected = sum.expected + window.expected};
  if (sum.score <= 0) sum = {};
}

}  // namespace

Work& Work::operator+=(const Work& other) {
  counted_seconds += other.counted_seconds;
  completed += other.completed;
  failed += other.failed;
  slow += other.slow;
  checked_seconds += other.checked_seconds;
  unhealthy_seconds += other.unhealthy_seconds;
  return *this;
}

WorkScores weigh_window(WorkScores scores, std::span<const WorkObservation> instances) {
  Reference reference;
  std::array<Group, kMaxGroups> groups;
  for (const WorkObservation& instance : instances) {
    reference.all_past += instance.past;
    if (instance.has_change) {
      for (std::size_t group = 0; instance.groups >> group != 0; ++group)
        if ((instance.groups >> group & 1) != 0) groups[group].push_back(&instance);
    } else {
      reference.controls += instance.now;
      reference.controls_past += instance.past;
      reference.controls_usual +=
          instance.now.counted_seconds * ratio(instance.past.completed, instance.past.counted_seconds);
    }
  }
  for (std::size_t index = 0; index < kMaxGroups; ++index) {
    const Group& group = groups[index];
    const bool trims = group.size() >= 2 && groups[0].size() >= 3;
    auto& [failing, slow, unhealthy, idle] = scores[index];
    add_window(failing, weigh_requests(group, trims, reference, &Work::failed));
    add_window(slow, weigh_requests(group, trims, reference, &Work::slow));
    add_window(unhealthy, weigh_health(group, trims, reference));
    add_window(idle, weigh_traffic(group, trims, reference));
  }
  return scores;
}

std::optional<WorkVerdict> find_verdict(const WorkScores& scores, double min_score) {
  std::optional<WorkVerdict> verdict;
  for (std::size_t group = 0; group < kMaxGroups; ++group) {
    for (std::size_t symptom = 0; symptom < kSymptomCount; ++symptom) {
      const WorkScore& evidence = scores[group][symptom];
      if (verdict ? evidence.score > verdict->evidence.score : evidence.score >= min_score)
        verdict = {.symptom = static_cast<Symptom>(symptom), .group = group, .evidence = evidence};
    }
  }
  return verdict;
}

}  // namespace cc::node
