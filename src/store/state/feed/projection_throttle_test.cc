#include "store/state/feed/projection_throttle.h"

#include <gtest/gtest.h>

namespace cc::state {
namespace {

using namespace std::chrono_literals;

constexpr auto kOrdinary = 250ms;

TEST(ProjectionThrottle, DoesNothingWhileTheProjectionKeepsUp) {
  ProjectionThrottle throttle(kOrdinary);
  SteadyTime at{};
  EXPECT_EQ(throttle.schedule_next_batch(at, 1'000'000), at + kOrdinary) << "the first, whatever is missing";
  at += 1s;
  EXPECT_EQ(throttle.schedule_next_batch(at, 1'005'000), at + kOrdinary);
}

TEST(ProjectionThrottle, GivesPriorityToPublishesThatAreFaster) {
  ProjectionThrottle throttle(kOrdinary);
  SteadyTime at{};
  throttle.schedule_next_batch(at, 0);
  at += 1s;
  EXPECT_EQ(throttle.schedule_next_batch(at, 9'000), at + ProjectionThrottle::kThrottledInterval);
  at += 2s;
  EXPECT_EQ(throttle.schedule_next_batch(at, 27'000), at + ProjectionThrottle::kThrottledInterval);
  at += 2s;
  EXPECT_EQ(throttle.schedule_next_batch(at, 27'500), at + kOrdinary) << "calmer, and much to catch up with";
}

TEST(ProjectionThrottle, IgnoresASingleBurst) {
  ProjectionThrottle throttle(kOrdinary);
  SteadyTime at{};
  throttle.schedule_next_batch(at, 0);
  at += 250ms;
  EXPECT_EQ(throttle.schedule_next_batch(at, 4'000), at + kOrdinary) << "16,000 a second, for a moment";
  at += 750ms;
  EXPECT_EQ(throttle.schedule_next_batch(at, 4'500), at + kOrdinary);
}

TEST(ProjectionThrottle, StartsAgainWithAnotherHistory) {
  ProjectionThrottle throttle(kOrdinary);
  SteadyTime at{};
  throttle.schedule_next_batch(at, 1'000);
  at += 1s;
  EXPECT_EQ(throttle.schedule_next_batch(at, 10), at + kOrdinary);
}

}  // namespace
}  // namespace cc::state
