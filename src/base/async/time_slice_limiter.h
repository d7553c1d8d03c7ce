// Limits the time that one kind of work may use in each round (iteration) of an event loop. A round serves every ready
// connection, so without a limit, one client's hundred uploads would run ahead of each read by another client.
//
//   if (!limiter.try_acquire()) co_await limiter.acquire();
//
// Not thread-safe: use it only on the thread that runs its io_context.
#pragma once

#include <chrono>
#include <memory>

#include <boost/asio/io_context.hpp>

#include "base/async/task.h"
#include "base/clock.h"

namespace cc {

class TimeSliceLimiter {
 public:
  // Admitted work runs until its coroutine next suspends, so the last work admitted in a round can overrun
  // `budget_per_round`. `context` and `clock` must outlive the limiter.
  TimeSliceLimiter(asio::io_context& context, const Clock& clock, std::chrono::microseconds budget_per_round);

  // Returns true if the caller may run now: this round has budget left and nobody is queued. There is no release.
  bool try_acquire();
  // Waits in FIFO order for a later round. The wait cannot be cancelled.
  // REQUIRES: try_acquire() has just returned false, which guarantees that another round is scheduled.
  Task<> acquire();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace cc
