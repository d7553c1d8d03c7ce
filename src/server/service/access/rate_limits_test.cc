#include "server/service/access/rate_limits.h"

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
      admitted += rate.admit(clock.now()) ? 1 : 0;
    return admitted;
  }

  // The name of the only rate limit.
  std::string name() {
    std::string found;
    rates.for_each([&](const std::string& each, RateLimiter&) { found = each; });
    return found;
  }

  ManualClock clock;
  RateLimiters rates{{.per_user = 10, .per_address = 0}, clock};
  RateLimiterPtr ann = rates.of_user("ann");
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
  const auto refused = ann->admit(clock.now());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::exhausted);
  EXPECT_THAT(refused.error().message, HasSubstr("limits.requests_per_user"));
  EXPECT_EQ(refused.error().details, R"({"retry_after_seconds":1})");
}

TEST_F(RateLimitTest, AppliesToAllRequestsOfOneCaller) {
  EXPECT_EQ(rates.of_user("ann"), ann);
  EXPECT_NE(rates.of_user("bob"), ann);
  EXPECT_EQ(rates.of_address("10.0.0.1"), nullptr) << "unlimited";
}

TEST_F(RateLimitTest, AppliesToAllAddressesOfOneHost) {
  RateLimiters by_address({.per_user = 0, .per_address = 10}, clock);
  EXPECT_EQ(by_address.of_address("2001:db8::1"), by_address.of_address("2001:db8::2"));
  EXPECT_NE(by_address.of_address("10.0.0.1"), by_address.of_address("10.0.0.2"));
}

TEST_F(RateLimitTest, IncludesRequestsToOtherNodes) {
  EXPECT_EQ(admit(*ann, 5), 5);
  EXPECT_EQ(ann->take_admitted(), 5u);
  EXPECT_EQ(ann->take_admitted(), 0u);
  rates.admitted_elsewhere(name(), 10, clock.now());
  EXPECT_EQ(admit(*ann, 100), 5);
}

TEST_F(RateLimitTest, IgnoresOldRequests) {
  const Mono then = clock.now();
  clock.advance(1min);
  rates.admitted_elsewhere(name(), 10 * 60, then);
  EXPECT_EQ(admit(*ann, 100), 20);
}

TEST_F(RateLimitTest, FreesTheMemoryOfIdleCallers) {
  const std::weak_ptr<RateLimiter> idle = rates.of_user("bob");
  const std::weak_ptr<RateLimiter> busy = rates.of_user("carl");
  admit(*busy.lock(), 100);
  for (int i = 0; i < 2000; ++i)
    rates.of_user("user" + std::to_string(i));
  EXPECT_TRUE(idle.expired());
  EXPECT_FALSE(busy.expired());
}

}  // namespace
}  // namespace cc::service
