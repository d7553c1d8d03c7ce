// Measures how often rollouts are wrong. CC_SEEDS=10000 gives the figures of docs/reference/change-rules.md.
#include <cstdlib>
#include <iostream>
#include <map>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/text/text.h"
#include "server/rollout/simulation_fixture.h"

namespace cc::rollout {
namespace {

std::uint64_t count_seeds() {
  const char* const setting = std::getenv("CC_SEEDS");
  return parse_uint(setting != nullptr ? setting : "", "CC_SEEDS").value_or(300);
}

// Small fleets are both the usual and the hard case.
std::size_t pick_size(Random& random, std::uint64_t seed) {
  return static_cast<std::size_t>(seed % 200 == 199 ? random.log_uniform(30, 1001) : random.log_uniform(1, 30));
}

Trouble pick_trouble(Random& random) {
  return static_cast<Trouble>(1 + random.pick(6));
}

void print_case(std::uint64_t seed, std::size_t size, Harm harm, Trouble trouble, const Outcome& outcome) {
  std::cout << fmt::format("seed {}: {} instances, harm {}, trouble {}: {} after {} s\n", seed, size,
                           std::to_underlying(harm), std::to_underlying(trouble), to_string(outcome.state),
                           outcome.seconds);
}

TEST(SimulationLarge, HarmlessChangesEndPublishedAlthoughOneInTenMeetsTrouble) {
  const std::uint64_t count = count_seeds();
  std::map<ChangeState, std::uint64_t> ends;
  for (std::uint64_t seed = 0; seed < count; ++seed) {
    Random random(seed);
    const std::size_t size = pick_size(random, seed);
    const Trouble trouble = random.pick(10) == 0 ? pick_trouble(random) : Trouble::none;
    const Outcome outcome = SimulatedRollout(random, size, Harm::none, trouble).run();
    ++ends[outcome.state];
    if (outcome.state != ChangeState::published) print_case(seed, size, Harm::none, trouble, outcome);
  }
  for (const auto [state, number] : ends)
    std::cout << number << " of " << count << " harmless changes: " << to_string(state) << "\n";
  EXPECT_LE(ends[ChangeState::rolled_back], count / 1000);
  EXPECT_GE(ends[ChangeState::published], count * 98 / 100);
}

TEST(SimulationLarge, BadChangesAreTakenBackAloneAndDuringTrouble) {
  const std::uint64_t count = std::max<std::uint64_t>(count_seeds() / 5, 300);
  std::uint64_t taken_back = 0;
  std::map<bool, std::vector<double>> seconds;  // Until a total failure is stopped, by whether there is one instance.
  for (std::uint64_t seed = 0; seed < count; ++seed) {
    Random random(seed);
    const std::size_t size = pick_size(random, seed);
    const auto harm = static_cast<Harm>(1 + random.pick(6));
    const Trouble trouble = random.pick(2) == 0 ? pick_trouble(random) : Trouble::none;
    const Outcome outcome = SimulatedRollout(random, size, harm, trouble).run();
    const bool is_taken_back = outcome.state == ChangeState::stopped || outcome.state == ChangeState::rolled_back;
    taken_back += is_taken_back ? 1 : 0;
    if (!is_taken_back) print_case(seed, size, harm, trouble, outcome);
    if (harm == Harm::all_fail && trouble == Trouble::none) seconds[size == 1].push_back(outcome.seconds);
  }
  std::cout << taken_back << " of " << count << " bad changes were stopped or rolled back\n";
  for (auto& [is_alone, times] : seconds) {
    std::ranges::sort(times);
    std::cout << "a total failure is stopped after " << times[times.size() / 2] << " s (median), with "
              << (is_alone ? "one instance\n" : "several instances\n");
  }
  EXPECT_GE(taken_back, count * 95 / 100);
}

TEST(SimulationLarge, ARiseFromOneToTenPercentAtFiveRequestsASecondShowsWithinAStep) {
  constexpr int kChanges = 2'000;
  Random random(1);
  const auto draw_work = [&](double seconds, double failing) {
    const auto failed = static_cast<double>(random.poisson(5 * seconds * failing));
    return Work{seconds, failed + static_cast<double>(random.poisson(5 * seconds * (1 - failing))), failed};
  };
  int found = 0;
  for (int change = 0; change < kChanges; ++change) {
    std::vector<WorkObservation> fleet(change % 2 == 0 ? 3 : 10);
    for (WorkObservation& instance : fleet)
      instance.past = draw_work(300, 0.01);
    fleet.front().has_change = true;
    WorkScores scores;
    for (int window = 0; window < 6 && !find_verdict(scores); ++window) {
      for (WorkObservation& instance : fleet)
        instance.now = draw_work(10, instance.has_change ? 0.1 : 0.01);
      weigh_window(scores, fleet);
    }
    found += find_verdict(scores) ? 1 : 0;
  }
  EXPECT_GE(found, kChanges * 95 / 100);
}

}  // namespace
}  // namespace cc::rollout
