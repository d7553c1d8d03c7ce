#include "server/service/access/rate_limiter.h"

#include <gmock/gmock.h>

namespace cc::service {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class RateLimitTest : public testing::Test {
 protected:
  // The number of admitted requests.
  int admit(RateLimiter& rate, int requests) {
    int admitted = 0;
    for (int i = 0; i < requests; ++i)
      admitted += rate.try_acquire(clock.now()) ? 1 : 0;
    return admitted;
  }

  // The name of the only rate limit.
  std::string name() {
    std::string found;
    rates.for_each([&](const std::string& key, RateLimiter&) { found = key; });
    return found;
  }

  ManualClock clock;
  RateLimiterRegistry rates{{.per_user_rps = 10, .per_ip_rps = 0}, clock};
  RateLimiterPtr ann = rates.user_limiter("ann");
};

TEST_F(RateLimitTest, AllowsABurstOfTwoSeconds) {
  EXPECT_EQ(admit(*ann, 100), 20);
  clock.advance(1s);
  EXPECT_EQ(admit(*ann, 100), 10);
  clock.advance(1h);
  EXPECT_EQ(admit(*ann, 100), 20) << "what was not used is not saved up";
}

TEST_F(RateLimitTest, ReportsWhenToRetryAndWhichSettingApplies) {
  admit(*ann, 20);
  const auto refused = ann->try_acquire(clock.now());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::exhausted);
  EXPECT_THAT(refused.error().message, HasSubstr("limits.requests_per_user"));
  EXPECT_EQ(refused.error().details_json, R"({"retry_after_seconds":1})");
}

TEST_F(RateLimitTest, AppliesToAllRequestsOfOneCaller) {
  EXPECT_EQ(rates.user_limiter("ann"), ann);
  EXPECT_NE(rates.user_limiter("bob"), ann);
  EXPECT_EQ(rates.ip_limiter("10.0.0.1"), nullptr) << "unlimited";
}

TEST_F(RateLimitTest, AppliesToAllAddressesOfOneHost) {
  RateLimiterRegistry by_address({.per_user_rps = 0, .per_ip_rps = 10}, clock);
  EXPECT_EQ(by_address.ip_limiter("2001:db8::1"), by_address.ip_limiter("2001:db8::2"));
  EXPECT_NE(by_address.ip_limiter("10.0.0.1"), by_address.ip_limiter("10.0.0.2"));
}

TEST_F(RateLimitTest, IncludesRequestsToOtherNodes) {
  EXPECT_EQ(admit(*ann, 5), 5);
  EXPECT_EQ(ann->take_admitted_count(), 5u);
  EXPECT_EQ(ann->take_admitted_count(), 0u);
  rates.add_remote_requests(name(), 10, clock.now());
  EXPECT_EQ(admit(*ann, 100), 5);
}

TEST_F(RateLimitTest, IgnoresOldRequests) {
  const SteadyTime then = clock.now();
  clock.advance(1min);
  rates.add_remote_requests(name(), 10 * 60, then);
  EXPECT_EQ(admit(*ann, 100), 20);
}

TEST_F(RateLimitTest, FreesTheMemoryOfIdleCallers) {
  const std::weak_ptr<RateLimiter> idle = rates.user_limiter("bob");
  const std::weak_ptr<RateLimiter> busy = rates.user_limiter("carl");
  admit(*busy.lock(), 100);
  for (int i = 0; i < 2000; ++i)
    rates.user_limiter("user" + std::to_string(i));
  EXPECT_TRUE(idle.expired());
  EXPECT_FALSE(busy.expired());
}

}  // namespace
}  // namespace cc::service
