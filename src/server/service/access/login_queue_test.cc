#include "server/service/access/login_queue.h"

#include <stop_token>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <gmock/gmock.h>

namespace cc::service {
namespace {

using testing::ElementsAre;

// The workers run only when a test lets them. A login needs a hash, unless its name starts with "remembered".
class LoginQueueTest : public testing::Test {
 protected:
  static constexpr std::size_t kQueueSlots = 6;

  void add(const std::string& name, const std::string& address, bool is_known = false, Deadline deadline = {}) {
    queue.enqueue({.client_ip = address,
                   .is_known_login = is_known,
                   .memory_bytes = 1,
                   .deadline = std::move(deadline),
                   .verify_password =
                       [this, name] {
                         checked.push_back(name);
                         return !name.starts_with("remembered");
                       },
                   .on_done =
                       [this, name](const Result<>& result) {
                         if (!result) refused.push_back(name + " " + std::string(to_string(result.error().code)));
                       }});
  }

  ManualClock clock;
  identity::LoginLockout lockout{clock};
  boost::asio::io_context workers;
  LoginQueue queue{lockout, workers.get_executor(), 2, kQueueSlots};
  std::vector<std::string> checked, refused;
};

TEST_F(LoginQueueTest, GivesEachNetworkOneHashInTurn) {
  add("a1", "2001:db8::1");
  add("remembered a2", "2001:db8::2");
  add("a3", "2001:db8::3");
  add("a4", "2001:db8::4");
  add("b1", "20.0.0.1");
  add("b2", "20.0.0.1");
  workers.run();
  EXPECT_THAT(checked, ElementsAre("a1", "b1", "remembered a2", "a3", "b2", "a4"));
  EXPECT_THAT(refused, ElementsAre());
}

TEST_F(LoginQueueTest, PrefersKnownUsersAndNetworksWithoutFailuresOrBusyNeighbours) {
  for (int i = 0; i < 3; ++i)
    lockout.record_failure("admin", "30.0.0.1");
  add("has failed", "30.0.0.1");
  add("first of its provider", "10.0.0.1");
  add("second of its provider", "10.0.0.2");
  add("alone", "20.0.0.1");
  add("known", "10.0.0.1", true);
  workers.run();
  EXPECT_THAT(checked, ElementsAre("known", "first of its provider", "alone", "second of its provider", "has failed"));
}

// Failures with a device token count for the device, so they do not make a network suspicious.
TEST_F(LoginQueueTest, ServesNewUsersDuringGuessesOfKnownOnes) {
  for (int i = 0; i < 4; ++i)
    add("guess", "10.0.0." + std::to_string(i % 2), true);
  add("new", "20.0.0.1");
  workers.run();
  EXPECT_THAT(checked, ElementsAre("guess", "new", "guess", "guess", "guess"));
}

TEST_F(LoginQueueTest, ServesKnownUsersWithFailuresDuringGuessesFromFreshAddresses) {
  for (int i = 0; i < 3; ++i)
    lockout.record_failure("a colleague", "30.0.0.1");
  add("guess", "10.0.0.1");
  add("known", "30.0.0.1", true);
  add("guess", "20.0.0.1");
  add("known", "30.0.0.1", true);
  workers.run();
  EXPECT_THAT(checked, ElementsAre("known", "guess", "known", "guess"));
}

TEST_F(LoginQueueTest, TakesThePlaceOfANewLoginFromTheLargestLine) {
  for (std::size_t i = 1; i <= kQueueSlots + 1; ++i)
    add("a" + std::to_string(i), "10.0.0.1");
  add("b", "20.0.0.1");
  EXPECT_THAT(refused, ElementsAre("a7 exhausted", "a6 exhausted"));
  workers.run();
  EXPECT_THAT(checked, ElementsAre("a1", "b", "a2", "a3", "a4", "a5"));
}

TEST_F(LoginQueueTest, AcceptsALoginDuringGuessesFromManyAddresses) {
  for (int i = 0; i < 50; ++i)
    add("guess", "10.0.0." + std::to_string(i));
  add("admin", "20.0.0.1");
  for (int i = 50; i < 100; ++i)
    add("guess", "10.0.0." + std::to_string(i));
  workers.run();
  ASSERT_EQ(checked.size(), kQueueSlots);
  EXPECT_EQ(checked[1], "admin");
}

TEST_F(LoginQueueTest, DoesNotCheckExpiredOrCancelledLogins) {
  std::stop_source disconnected;
  add("expired", "10.0.0.1", false, Deadline(clock, clock.now() + std::chrono::seconds(1)));
  add("waits", "20.0.0.1");
  add("cancelled", "20.0.0.1", false, Deadline(clock, SteadyTime::max(), disconnected.get_token()));
  clock.advance(std::chrono::seconds(2));
  disconnected.request_stop();
  workers.run();
  EXPECT_THAT(checked, ElementsAre("waits"));
  EXPECT_THAT(refused, ElementsAre("expired timeout", "cancelled timeout"));
}

}  // namespace
}  // namespace cc::service
