// Limits the time that one kind of work takes in each round of an event loop. A round serves each ready connection, so
// without it the hundred uploads of one client would all be ahead of each read of another.
//
//   if (!turns.try_acquire()) co_await turns.acquire();
//
// Only for the thread of its io_context.
#pragma once

#include <chrono>
#include <memory>

#include <boost/asio/io_context.hpp>

#include "base/async/task.h"
#include "base/clock.h"

namespace cc {

class TimeSliceLimiter {
 public:
  // A piece of work lasts from its turn until its coroutine next waits. The last one of a round can exceed
  // `budget_per_round`.
  TimeSliceLimiter(asio::io_context& context, const Clock& clock, std::chrono::microseconds budget_per_round);

  // Whether this round has time left, and nobody waits.
  bool try_acquire();
  // Waits for a later round, in order of arrival. It cannot be cancelled. requires: try_acquire() has just failed
  Task<> acquire();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace cc
