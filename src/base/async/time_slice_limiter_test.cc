#include "base/async/time_slice_limiter.h"

#include <string>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(TurnQueue, LetsOtherWorkGoBetweenItsRounds) {
  asio::io_context context;
  ManualClock clock;
  TimeSliceLimiter turns(context, clock, std::chrono::microseconds(2000));
  std::string order;
  const auto work = [&](char name) -> Task<> {
    if (!turns.try_acquire()) co_await turns.acquire();
    order += name;
    clock.advance(std::chrono::milliseconds(1));
    if (name == 'a' || name == 'c') asio::post(context, [&] { order += '-'; });
  };
  for (const char name : std::string("abcdefg"))
    asio::co_spawn(context, work(name), asio::detached);
  context.run();
  EXPECT_EQ(order, "abcd-ef-g");
  EXPECT_TRUE(turns.try_acquire());
}

}  // namespace
}  // namespace cc
