#include "server/redis/shared_counters.h"

#include <set>

#include "base/mutex.h"
#include "server/redis/redis_fixture.h"

namespace cc::redis {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

// Two nodes with one Redis.
class SharedCountersTest : public testing::Test {
 protected:
  struct Node {
    explicit Node(SharedCountersTest& test)
        : counters({.address = test.server.address()}, {"test:"}, {{.name = "revoked", .max_ttl = 1h}},
                   {.on_before_sync = {},
                    .on_broadcast =
                        [this, &test](const Broadcast& notice) {
                          const MutexLock lock(test.mutex);
                          received.push_back(notice.subject);
                          test.changed.notify_all();
                        }},
                   test.clock) {}
    std::vector<std::string> received;  // guarded by the test's mutex, which GUARDED_BY cannot name here
    SharedCounters counters;
  };

  void count(Node& node, std::uint64_t times = 1) {
    node.counters.increment_counter("logins", times, 1h, true, [this](std::uint64_t is) {
      const MutexLock lock(mutex);
      total = is;
      changed.notify_all();
    });
  }
  void announce(Node& node, const std::string& token) {
    node.counters.broadcast({.topic = "revoked", .subject = token, .expires_at = deadline});
  }
  template <class True>
  void wait_until(True true_now) {
    MutexLock lock(mutex);
    ASSERT_TRUE(changed.wait_for(lock, 60s, true_now));
  }

  SystemClock clock;
  const Timestamp deadline = clock.wall_time() + 1h;
  TestRedisServer server;
  Mutex mutex;
  CondVar changed;
  std::uint64_t total GUARDED_BY(mutex) = 0;
  Node one{*this}, two{*this};
};

TEST_F(SharedCountersTest, AddUpTheCountsOfAllNodes) {
  count(one, 3);
  wait_until([&]() REQUIRES(mutex) { return total == 3; });
  count(two, 4);
  wait_until([&]() REQUIRES(mutex) { return total == 7; });
  two.counters.reset_counter("logins");
  count(two);
  wait_until([&]() REQUIRES(mutex) { return total == 1; });
}

TEST_F(SharedCountersTest, DeliverEachNoticeOnce) {
  announce(one, "a");
  wait_until([&] { return one.received.size() == 1 && two.received.size() == 1; });
  announce(two, "b");
  announce(two, "a");
  wait_until([&] { return one.received.size() == 2 && two.received.size() == 2; });
  EXPECT_THAT(one.received, ElementsAre("a", "b"));
}

TEST_F(SharedCountersTest, DeliverEarlierNoticesToNewNodes) {
  announce(one, "a");
  wait_until([&] { return one.received.size() == 1; });
  Node late(*this);
  wait_until([&] { return late.received.size() == 1; });
}

TEST_F(SharedCountersTest, DoNotWaitForRedisAndSendNoticesAfterAReconnect) {
  server.kill();
  announce(one, "a");
  count(one);
  server.start();
  wait_until([&] { return two.received.size() == 1; });
  EXPECT_THAT(two.received, ElementsAre("a"));
}

}  // namespace
}  // namespace cc::redis
