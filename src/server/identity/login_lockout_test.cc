#include "server/identity/login_lockout.h"

#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

using namespace std::chrono_literals;

constexpr LoginLockout::Options kOptions{
    .max_failures = 3, .max_total_failures = 20, .max_lock_duration = 64min, .max_entries = 100};

class LockoutTest : public testing::Test {
 protected:
  void fail_times(int times, const std::string& user, const std::string& address) {
    for (int i = 0; i < times; ++i)
      lockout.record_failure(user, address);
  }
  bool locked(const std::string& user, const std::string& address) { return !lockout.check_not_locked(user, address); }
  // Seconds until the user may try again there.
  std::string wait(const std::string& user, const std::string& address) {
    const auto checked = lockout.check_not_locked(user, address);
    return checked ? "" : checked.error().details_json;
  }
  static std::string seconds(int count) { return R"({"retry_after_seconds":)" + std::to_string(count) + "}"; }
  static std::string other(int number) {
    return "10." + std::to_string(number / 65536) + "." + std::to_string(number / 256 % 256) + "." +
           std::to_string(number % 256);
  }

  ManualClock clock;
  LoginLockout lockout{clock, kOptions};
};

TEST_F(LockoutTest, DelaysAUserOnlyAtTheAddressOfTheFailures) {
  fail_times(2, "ann", "192.0.2.1");
  EXPECT_FALSE(locked("ann", "192.0.2.1"));
  lockout.record_failure("ann", "192.0.2.1");
  EXPECT_TRUE(locked("ann", "192.0.2.1"));
  EXPECT_FALSE(locked("ann", "192.0.2.2"));
  EXPECT_FALSE(locked("bob", "192.0.2.1"));
}

TEST_F(LockoutTest, DoublesTheDelayUpToALimit) {
  fail_times(3, "ann", "192.0.2.1");
  for (const int minutes : {1, 2, 4, 8, 16, 32, 64, 64}) {
    EXPECT_EQ(wait("ann", "192.0.2.1"), seconds(minutes * 60));
    clock.advance(std::chrono::minutes(minutes) - 1ms);
    EXPECT_TRUE(locked("ann", "192.0.2.1"));
    clock.advance(1ms);
    EXPECT_FALSE(locked("ann", "192.0.2.1"));
    lockout.record_failure("ann", "192.0.2.1");
  }
}

TEST_F(LockoutTest, ReportsTheRemainingTime) {
  fail_times(3, "ann", "192.0.2.1");
  clock.advance(1500ms);
  const auto refused = lockout.check_not_locked("ann", "192.0.2.1");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::exhausted);
  EXPECT_EQ(refused.error().message, english_message(errors::TooManyFailedLogins{.seconds = 59}));
}

TEST_F(LockoutTest, ForgetsFailuresAfterAWhile) {
  fail_times(2, "ann", "192.0.2.1");
  clock.advance(2 * 64min);
  fail_times(2, "ann", "192.0.2.1");
  EXPECT_FALSE(locked("ann", "192.0.2.1"));
}

TEST_F(LockoutTest, ResetsTheCountAfterALogin) {
  for (int round = 0; round < 5; ++round) {
    fail_times(2, "ann", "192.0.2.1");
    lockout.record_success("ann", "192.0.2.1");
  }
  EXPECT_FALSE(locked("ann", "192.0.2.1"));
}

// An attacker who knows the administrator's name and tries passwords from many addresses all day.
TEST_F(LockoutTest, DoesNotLockUsersAfterGuessesFromManyAddresses) {
  lockout.record_success("admin", "192.0.2.1");
  for (int i = 0; i < 1'000; ++i)
    lockout.record_failure("admin", other(i));
  EXPECT_FALSE(locked("admin", "192.0.2.1"));
  fail_times(2, "admin", "192.0.2.1");
  EXPECT_FALSE(locked("admin", "192.0.2.1")) << "where the user is known, the first failures are free as ever";
  EXPECT_FALSE(locked("admin", "198.51.100.7")) << "the first try is free everywhere";
  lockout.record_failure("admin", "198.51.100.7");
  EXPECT_TRUE(locked("admin", "198.51.100.7")) << "but one wrong password is enough";
  lockout.record_failure("ann", "198.51.100.8");
  EXPECT_FALSE(locked("ann", "198.51.100.8"));
}

// An office behind one address, where an attacker tries the accounts of all users.
TEST_F(LockoutTest, DelaysOnlyNewDevicesAfterGuessesFromTheSameAddress) {
  lockout.record_success("ann", "192.0.2.1");
  for (int i = 0; i < 20; ++i)
    lockout.record_failure("user" + std::to_string(i), "192.0.2.1");
  EXPECT_FALSE(locked("ann", "192.0.2.1"));
  EXPECT_EQ(wait("new", "192.0.2.1"), seconds(64 * 60 / 20));
  EXPECT_FALSE(locked("new", "192.0.2.2"));
  clock.advance(192s);
  EXPECT_FALSE(locked("new", "192.0.2.1"));
  lockout.record_failure("another", "192.0.2.1");
  EXPECT_TRUE(locked("new", "192.0.2.1"));
  clock.advance(64min);
  lockout.record_failure("another", "192.0.2.1");
  EXPECT_FALSE(locked("new", "192.0.2.1")) << "the count of a network begins again";
}

TEST_F(LockoutTest, DoesNotDelayANetworkWithAFewFailuresAtATime) {
  for (int i = 0; i < 40; ++i) {
    clock.advance(kOptions.max_lock_duration / 10);
    lockout.record_failure("user " + std::to_string(i), "192.0.2.1");
    ASSERT_FALSE(locked("new", "192.0.2.1")) << "after " << i + 1 << " failures";
  }
}

TEST_F(LockoutTest, TreatsAddressesOfOneNetworkAsOneClient) {
  for (int i = 0; i < 3; ++i)
    lockout.record_failure("ann", "2001:db8:1:2::" + std::to_string(i));
  EXPECT_TRUE(locked("ann", "2001:db8:1:2:9:9:9:9"));
  EXPECT_FALSE(locked("ann", "2001:db8:1:3::1"));
  fail_times(2, "bob", "192.0.2.1");
  lockout.record_failure("bob", "::ffff:192.0.2.1");
  EXPECT_TRUE(locked("bob", "192.0.2.1"));
}

TEST_F(LockoutTest, KnowsEarlierLoginsOfAUser) {
  lockout.record_previous_login("ann", "192.0.2.1");
  for (int i = 0; i < 20; ++i)
    lockout.record_failure("user" + std::to_string(i), "192.0.2.1");
  EXPECT_FALSE(locked("ann", "192.0.2.1"));
  EXPECT_TRUE(locked("new", "192.0.2.1"));
}

TEST_F(LockoutTest, CanBeInspectedAndRemovedByAnAdministrator) {
  EXPECT_EQ(lockout.get_status("ann").failure_count, 0u);
  fail_times(3, "ann", "192.0.2.1");
  fail_times(4, "ann", "192.0.2.2");
  EXPECT_EQ(lockout.get_status("ann").failure_count, 7u);
  EXPECT_EQ(lockout.get_status("ann").lock_remaining, 2min);
  EXPECT_EQ(lockout.get_status("bob").lock_remaining, 0min);
  fail_times(3, "bob", "192.0.2.1");
  lockout.unlock("ann");
  EXPECT_EQ(lockout.get_status("ann").failure_count, 0u);
  EXPECT_EQ(lockout.get_status("ann").lock_remaining, 0min);
  EXPECT_FALSE(locked("ann", "192.0.2.1"));
  EXPECT_FALSE(locked("ann", "192.0.2.2"));
  EXPECT_TRUE(locked("bob", "192.0.2.1"));
}

TEST_F(LockoutTest, LimitsItsMemory) {
  fail_times(2, "ann", "192.0.2.1");
  for (int i = 0; i < 1'000; ++i)
    lockout.record_failure("user" + std::to_string(i), other(i));
  lockout.record_failure("ann", "192.0.2.1");
  EXPECT_FALSE(locked("ann", "192.0.2.1")) << "forgotten: the crowd came between";
  fail_times(3, "bob", "192.0.2.2");
  EXPECT_TRUE(locked("bob", "192.0.2.2"));
}

class SharedLockoutTest : public LockoutTest {
 protected:
  SharedLockoutTest() {
    lockout.set_listener({.on_failure = [this](const std::string& who, auto, bool) { failed.push_back(who); },
                          .on_reset = [this](const std::string& who) { reset_keys.insert(who); },
                          .on_lock = [this](const std::string& who, auto left) { locks.emplace_back(who, left); }});
  }
  void sync_to_other() {
    for (const auto& [who, left] : locks)
      second.apply_remote_lock(who, left);
  }

  std::vector<std::string> failed;
  std::set<std::string> reset_keys;
  std::vector<std::pair<std::string, std::chrono::milliseconds>> locks;
  LoginLockout second{clock, kOptions};
};

TEST_F(SharedLockoutTest, DelaysAUserOnAllNodes) {
  fail_times(4, "ann", "192.0.2.1");
  sync_to_other();
  EXPECT_FALSE(second.check_not_locked("ann", "192.0.2.1"));
  EXPECT_TRUE(second.check_not_locked("ann", "192.0.2.2"));
  EXPECT_TRUE(second.check_not_locked("bob", "192.0.2.1"));
  EXPECT_EQ(second.get_status("ann").lock_remaining, 2min);
  clock.advance(2min);
  EXPECT_TRUE(second.check_not_locked("ann", "192.0.2.1"));
}

TEST_F(SharedLockoutTest, AddsFailuresOnOtherNodes) {
  lockout.record_failure("ann", "192.0.2.1");
  for (const std::string& who : std::vector(failed))
    lockout.set_failure_count(who, 5);
  EXPECT_EQ(wait("ann", "192.0.2.1"), seconds(4 * 60));
  EXPECT_EQ(lockout.get_status("ann").failure_count, 5u);
}

TEST_F(SharedLockoutTest, KeepsItsOwnFailuresIfOtherNodesKnowFewer) {
  fail_times(2, "ann", "192.0.2.1");
  for (const std::string& who : std::vector(failed))
    lockout.set_failure_count(who, 1);
  EXPECT_EQ(lockout.get_status("ann").failure_count, 2u);
  lockout.record_failure("ann", "192.0.2.1");
  EXPECT_TRUE(locked("ann", "192.0.2.1"));
}

TEST_F(SharedLockoutTest, UnlocksAUserOnAllNodes) {
  fail_times(3, "ann", "192.0.2.1");
  sync_to_other();
  lockout.unlock("ann");
  second.unlock("ann");
  EXPECT_TRUE(second.check_not_locked("ann", "192.0.2.1"));
  EXPECT_EQ(second.get_status("ann").lock_remaining, 0min);
  EXPECT_EQ(reset_keys.size(), 2u) << "of the account, and of the account there";
}

TEST_F(SharedLockoutTest, ForgetsFailuresOnAllNodesAfterALogin) {
  lockout.record_failure("ann", "192.0.2.1");
  const std::set<std::string> counted(failed.begin(), failed.end());
  lockout.record_success("ann", "192.0.2.1");
  ASSERT_EQ(reset_keys.size(), 1u) << "those of the account there";
  EXPECT_TRUE(counted.contains(*reset_keys.begin()));
}

TEST_F(SharedLockoutTest, SendsNoNamesInPlainText) {
  fail_times(3, "ann", "192.0.2.1");
  for (const std::string& who : failed)
    EXPECT_TRUE(who.size() == 64 && who.find_first_not_of("0123456789abcdef") == std::string::npos) << who;
}

}  // namespace
}  // namespace cc::identity
