#include "base/async/event_notifier.h"

#include <thread>

#include <gtest/gtest.h>

namespace cc {
namespace {

using namespace std::chrono_literals;

TEST(EventNotifier, WakesCurrentAndLaterWaiters) {
  EventNotifier notifier;
  std::jthread rings([&] { notifier.notify(); });
  EXPECT_EQ(notifier.wait_for_notification(0, 1h, {}), 1u);
  EXPECT_EQ(notifier.wait_for_notification(0, 1h, {}), 1u) << "rang before";
}

TEST(EventNotifier, EndsAWaitAtItsTimeoutOrAStopRequest) {
  EventNotifier notifier;
  EXPECT_EQ(notifier.wait_for_notification(0, 1ms, {}), 0u);
  std::stop_source stop;
  std::jthread stops([&] { stop.request_stop(); });
  EXPECT_EQ(notifier.wait_for_notification(0, 1h, stop.get_token()), 0u);
}

}  // namespace
}  // namespace cc
