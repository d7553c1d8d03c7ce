#include "server/identity/password_checker.h"

#include <atomic>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

namespace cc::identity {
namespace {

class PasswordCheckerTest : public testing::Test {
 protected:
  using Outcome = PasswordChecker::Outcome;

  Result<Outcome> check(std::string_view password, std::string_view hash = "hash of right",
                        std::string_view from = "10.0.0.1") {
    return checker.check("ann", from, hash, password);
  }

  ManualClock clock;
  LoginLockout lockout{clock};
  std::atomic<int> hashes = 0;
  PasswordChecker checker{lockout, clock, [this](std::string_view hash, std::string_view password) {
                            ++hashes;
                            return hash == "hash of " + std::string(password);
                          }};
};

TEST_F(PasswordCheckerTest, HashesACorrectPasswordOnceForAllThreadsAndAddresses) {
  {
    std::vector<std::jthread> threads;
    threads.reserve(8);
    for (int i = 0; i < 8; ++i)
      threads.emplace_back([this, i] { EXPECT_TRUE(check("right", "hash of right", "10.0.0." + std::to_string(i))); });
  }
  EXPECT_EQ(hashes, 1);
  EXPECT_TRUE(lockout.has_previous_login("ann", "10.0.0.7"));
}

TEST_F(PasswordCheckerTest, ForgetsAPasswordAlthoughItIsUsed) {
  EXPECT_EQ(check("right").value(), Outcome::correct);
  clock.advance(PasswordChecker::kCacheTtl - std::chrono::seconds(1));
  EXPECT_EQ(check("right").value(), Outcome::correct_cached);
  clock.advance(std::chrono::seconds(1));
  EXPECT_EQ(check("right").value(), Outcome::correct);
}

TEST_F(PasswordCheckerTest, RemembersAPasswordOnlyForItsHash) {
  ASSERT_TRUE(check("right"));
  EXPECT_EQ(check("right", "hash of new").value(), Outcome::incorrect);
  EXPECT_EQ(check("right", "").value(), Outcome::incorrect);
}

TEST_F(PasswordCheckerTest, HashesAndCountsEachWrongPasswordAndThenHidesTheRememberedOne) {
  ASSERT_TRUE(check("right"));
  for (int i = 0; i < 5; ++i)
    EXPECT_EQ(check("wrong").value(), Outcome::incorrect);
  EXPECT_EQ(hashes, 6);
  EXPECT_EQ(check("right").error().message, check("wrong").error().message);
  EXPECT_EQ(hashes, 6);
}

TEST_F(PasswordCheckerTest, LimitsItsMemory) {
  ASSERT_TRUE(check("right"));
  for (std::size_t i = 0; i < PasswordChecker::kMaxCacheEntries; ++i)
    ASSERT_TRUE(check(std::to_string(i), "hash of " + std::to_string(i)));
  EXPECT_EQ(check("right").value(), Outcome::correct);
}

}  // namespace
}  // namespace cc::identity
