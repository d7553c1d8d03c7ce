#include "server/node/schedule.h"

#include <gtest/gtest.h>

namespace cc::node {
namespace {

using namespace std::chrono_literals;

class ScheduleTest : public testing::Test {
 protected:
  bool due_at_once(Timestamp since) {
    std::stop_source stop;
    bool called = false;
    // Called each time before it sleeps.
    const auto slept = [&] {
      called = true;
      stop.request_stop();
      return false;
    };
    EXPECT_TRUE(sleep_until_due(cron, since, clock, stop.get_token(), slept));
    return !called;
  }
  const backup::CronSchedule cron = backup::CronSchedule::parse("TZ=UTC 0 3 * * *").value();
  ManualClock clock;  // 2026-01-01T00:00:00Z
};

TEST_F(ScheduleTest, RunsImmediatelyAfterAMissedTime) {
  EXPECT_TRUE(due_at_once(clock.wall_time() - 24h));
  EXPECT_FALSE(due_at_once(clock.wall_time() - 20h));
}

TEST_F(ScheduleTest, IgnoresALastRunInTheFuture) {
  clock.advance(3h - 10ms);
  int looks = 0;
  EXPECT_TRUE(sleep_until_due(cron, clock.wall_time() + 24h * 365, clock, {}, [&] {
    ++looks;
    clock.advance(10ms);
    return false;
  }));
  EXPECT_EQ(looks, 1) << "it was due at three o'clock";
}

}  // namespace
}  // namespace cc::node
