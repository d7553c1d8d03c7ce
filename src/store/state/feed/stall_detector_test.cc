#include "store/state/feed/stall_detector.h"

#include <gtest/gtest.h>

namespace cc::state {
namespace {

SteadyTime at_second(int second) {
  return SteadyTime() + std::chrono::seconds(second);
}

TEST(ProjectionStall, IsStalledAfterTenSecondsBehindAtOnePosition) {
  StallDetector stall;
  EXPECT_FALSE(stall.check_stalled({.release_id = 1}, true, at_second(0)));
  EXPECT_FALSE(stall.check_stalled({.release_id = 1}, true, at_second(9)));
  EXPECT_TRUE(stall.check_stalled({.release_id = 1}, true, at_second(10)));
  EXPECT_FALSE(stall.check_stalled({.release_id = 2}, true, at_second(11))) << "it is catching up";
}

TEST(ProjectionStall, DoesNotCountTheTimeWithoutChanges) {
  StallDetector stall;
  EXPECT_FALSE(stall.check_stalled({.release_id = 1}, false, at_second(0)));
  EXPECT_FALSE(stall.check_stalled({.release_id = 1}, false, at_second(60)));
  EXPECT_FALSE(stall.check_stalled({.release_id = 1}, true, at_second(120)));
}

}  // namespace
}  // namespace cc::state
