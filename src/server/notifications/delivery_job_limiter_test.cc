#include "server/notifications/delivery_job_limiter.h"

#include <cstddef>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace cc::notifications {
namespace {

// Starts as many of these runs as the limit allows, and returns their number.
std::size_t fill_with_runs(DeliveryJobLimiter& limit, const DeliveryJobLimiter::Job& run) {
  std::size_t started = 0;
  for (; limit.can_start(run); ++started)
    limit.record_start(run);
  return started;
}

TEST(RunLimits, AllowAThousandFirstAttemptsToOneServer) {
  DeliveryJobLimiter limit(max_concurrent_delivery_jobs(524'288));
  EXPECT_GT(fill_with_runs(limit, {.receiver_origin = "chat", .team = "", .is_failing = false}), 1000u);
  EXPECT_TRUE(limit.can_start({.receiver_origin = "other", .team = "shop", .is_failing = false}));
}

TEST(RunLimits, LeaveRoomBesideFailingReceiversOfTheSameServer) {
  DeliveryJobLimiter limit(64);
  EXPECT_EQ(fill_with_runs(limit, {.receiver_origin = "chat", .team = "shop", .is_failing = true}), 32u);
  EXPECT_TRUE(limit.can_start({.receiver_origin = "chat", .team = "shop", .is_failing = false}));
}

TEST(RunLimits, LeaveRoomBesideAnApplicationWithManyServers) {
  std::vector<std::string> servers;
  for (int i = 0; i < 100; ++i)
    servers.push_back(std::to_string(i));
  DeliveryJobLimiter limit(64);
  for (const std::string& server : servers)
    fill_with_runs(limit, {.receiver_origin = server, .team = "shop", .is_failing = false});
  EXPECT_TRUE(limit.can_start({.receiver_origin = "chat", .team = "mail", .is_failing = false}));
}

}  // namespace
}  // namespace cc::notifications
