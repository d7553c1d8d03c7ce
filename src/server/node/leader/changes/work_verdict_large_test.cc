// Simulated rollouts, which measure how often the verdict is wrong.
#include <algorithm>
#include <cmath>
#include <iostream>
#include <numbers>
#include <random>
#include <vector>

#include <gtest/gtest.h>

#include "server/node/leader/changes/work_verdict.h"

namespace cc::node {
namespace {

constexpr double kWindow = 10, kStep = 60, kPast = 300;  // seconds

class Random {
 public:
  double uniform(double low = 0, double high = 1) { return std::uniform_real_distribution(low, high)(engine_); }
  double log_uniform(double low, double high) { return low * std::pow(high / low, uniform()); }
  double exponential(double mean) { return -mean * std::log1p(-uniform()); }
  double poisson(double mean) {
    if (mean > 30) return std::max(0.0, std::round(mean + std::sqrt(mean) * normal_(engine_)));
    double count = 0;
    for (double p = std::exp(-mean), rest = uniform() - p; rest > 0 && p > 0; rest -= p)
      p *= mean / ++count;
    return count;
  }

 private:
  std::mt19937_64 engine_{1};
  std::normal_distribution<> normal_;
};

// Times in which many requests fail.
struct Bursts {
  struct Burst {
    double begin, end, share;
  };
  std::vector<Burst> all;

  Bursts(Random& random, double mean_gap, double mean_duration, double until) {
    for (double time = -kPast + random.exponential(mean_gap); time < until; time += random.exponential(mean_gap))
      all.push_back({time, time + random.exponential(mean_duration), random.log_uniform(0.05, 1)});
  }
  double mean_share(double begin, double end) const {
    double share = 0;
    for (const Burst& burst : all)
      share += burst.share * std::max(0.0, std::min(end, burst.end) - std::max(begin, burst.begin)) / (end - begin);
    return share;
  }
};

Work draw_work(Random& random, double seconds, double rate, double failing, double slow) {
  failing = std::min(failing, 1.0);
  const double failed = random.poisson(seconds * rate * failing);
  const double completed = failed + random.poisson(seconds * rate * (1 - failing));
  return {.counted_seconds = seconds,
          .completed = completed,
          .failed = failed,
          .slow = std::min(completed, random.poisson(completed * slow)),
          .checked_seconds = seconds};
}

// The default steps, and the default bake time. Each instance has its own rate of requests and of errors, and an
// hourly burst of errors. Twice a day all fail together. Traffic follows a day that is compressed to six hours. In a
// fifth of the rollouts, a deployment drains each instance for up to 30 s, and replaces it with one that starts slowly.
bool is_harmless_change_stopped(Random& random, std::size_t size) {
  constexpr double kDuration = 4 * kStep + 600, kHour = 3600;
  struct Instance {
    double rate, failing, exposed_at, replaced_at;
    Bursts bursts;
  };
  const double rate = random.log_uniform(0.2, 200), failing = random.log_uniform(1e-4, 0.05);
  const double slow = random.log_uniform(1e-4, 0.1), phase = random.uniform(0, 2 * std::numbers::pi);
  const double drain = random.uniform(0, 30), pace = random.uniform(120, 600) / static_cast<double>(size);
  const double deployment = random.uniform() < 0.2 ? random.uniform(0, kDuration) : 2 * kDuration;
  const auto kinds = static_cast<unsigned>(random.uniform(1, 4));
  const Bursts outages(random, 12 * kHour, 15, kDuration);
  const auto traffic = [&](double time) { return 1.1 + std::sin(phase + 2 * std::numbers::pi * time / (6 * kHour)); };
  const auto work = [&](const Instance& instance, double begin, double end, double slow_share) {
    return draw_work(random, end - begin, instance.rate * traffic(begin),
                     instance.failing + instance.bursts.mean_share(begin, end) + outages.mean_share(begin, end),
                     slow_share);
  };

  std::vector<Instance> fleet;
  std::vector<WorkObservation> observations(size);
  for (std::size_t i = 0; i < size; ++i) {
    const double slot = random.uniform();
    const bool is_first = i < std::clamp<std::size_t>(size / 3, 1, kinds);
    fleet.push_back({.rate = rate * random.log_uniform(0.33, 3),
                     .failing = failing * random.log_uniform(0.33, 3),
                     .exposed_at = kStep * (is_first     ? 0
                                            : slot < 0.1 ? 1
                                            : slot < 0.5 ? 2
                                                         : 3),
                     .replaced_at = deployment + drain + pace * static_cast<double>(i),
                     .bursts = Bursts(random, kHour, 5, kDuration)});
    WorkObservation& observation = observations[i];
    if (kinds > 1 && size >= 2 * kinds) observation.groups |= 2 << i % kinds;
    observation.min_past_rate = INFINITY;
    for (double begin = -kPast; begin < 0; begin += kPast / 3) {
      const Work part = work(fleet[i], begin, begin + kPast / 3, slow);
      observation.past += part;
      observation.min_past_rate = std::min(observation.min_past_rate, part.completed / part.counted_seconds);
    }
  }
  WorkScores scores{};
  for (double time = 0; time < kDuration; time += kWindow) {
    for (std::size_t i = 0; i < size; ++i) {
      const Instance& instance = fleet[i];
      WorkObservation& observation = observations[i];
      const double age = time - instance.replaced_at;
      observation.has_change = time >= instance.exposed_at;
      observation.now = work(instance, time, time + kWindow, age >= 0 && age < kWindow ? 0.3 : slow);
      if (age >= -drain && age < 0)
        observation.now = {.counted_seconds = kWindow, .checked_seconds = kWindow, .unhealthy_seconds = kWindow};
      if (age >= 0)
        observation = {.has_change = observation.has_change, .groups = observation.groups, .now = observation.now};
    }
    scores = weigh_window(scores, observations);
    if (find_verdict(scores, time < 4 * kStep ? kAlarmScore : kBakingAlarmScore)) return true;
  }
  return false;
}

TEST(WorkVerdictLarge, StopsAtMostOneOf200HarmlessChanges) {
  constexpr int kChanges = 10'000;
  Random random;
  int stopped = 0;
  for (int change = 0; change < kChanges; ++change) {
    // Small fleets are both the usual and the hard case.
    const double size = change % 100 == 0 ? random.log_uniform(100, 1001) : random.log_uniform(3, 50);
    stopped += is_harmless_change_stopped(random, static_cast<std::size_t>(size)) ? 1 : 0;
  }
  std::cout << stopped << " of " << kChanges << " harmless changes were stopped or rolled back\n";
  EXPECT_LE(stopped, kChanges / 200);
}

TEST(WorkVerdictLarge, StopsARiseFromOneToTenPercentAtFiveRequestsASecondInTheFirstStep) {
  constexpr int kChanges = 2'000;
  Random random;
  int stopped = 0;
  for (int change = 0; change < kChanges; ++change) {
    std::vector<WorkObservation> fleet(change % 2 == 0 ? 3 : 10);
    for (WorkObservation& instance : fleet)
      instance.past = draw_work(random, kPast, 5, 0.01, 0);
    fleet.front().has_change = true;
    WorkScores scores{};
    for (double time = 0; time < kStep && !find_verdict(scores); time += kWindow) {
      for (WorkObservation& instance : fleet)
        instance.now = draw_work(random, kWindow, 5, instance.has_change ? 0.1 : 0.01, 0);
      scores = weigh_window(scores, fleet);
    }
    stopped += find_verdict(scores) ? 1 : 0;
  }
  std::cout << stopped << " of " << kChanges << " harmful changes were stopped\n";
  EXPECT_GE(stopped, kChanges * 95 / 100);
}

}  // namespace
}  // namespace cc::node
