#include "base/async/deadline.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

using namespace std::chrono_literals;

TEST(Deadline, PassesAtItsTime) {
  ManualClock clock;
  const Deadline deadline(clock, clock.now() + 2s);
  EXPECT_FALSE(deadline.is_expired());
  EXPECT_EQ(deadline.remaining(), 2s);
  clock.advance(1999ms);
  EXPECT_FALSE(deadline.is_expired());
  EXPECT_EQ(deadline.remaining(), 1ms);
  clock.advance(1ms);
  EXPECT_TRUE(deadline.is_expired());
  EXPECT_EQ(deadline.remaining(), 0ms);
}

TEST(Deadline, PassesAtAStopRequest) {
  ManualClock clock;
  std::stop_source source;
  const Deadline deadline(clock, clock.now() + 2s, source.get_token());
  EXPECT_FALSE(deadline.is_expired());
  source.request_stop();
  EXPECT_TRUE(deadline.is_expired());
  EXPECT_EQ(deadline.remaining(), 0ms);
}

TEST(Deadline, NeverPassesWithoutATime) {
  EXPECT_FALSE(Deadline().is_expired());
  EXPECT_EQ(Deadline().remaining(), 24h);
  ManualClock clock;
  EXPECT_EQ(Deadline(clock, SteadyTime::max()).remaining(), 24h);
}

}  // namespace
}  // namespace cc
