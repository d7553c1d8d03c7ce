// Limits the time that one kind of work takes in each round of an event loop. A round serves each ready connection, so
// without it the hundred uploads of one client would all be ahead of each read of another.
//
//   if (!turns.try_take()) co_await turns.take();
//
// Only for the thread of its io_context.
#pragma once

#include <chrono>
#include <memory>

#include <boost/asio/io_context.hpp>

#include "base/async/task.h"
#include "base/clock.h"

namespace cc {

class TurnQueue {
 public:
  // A piece of work lasts from its turn until its coroutine next waits. The last one of a round can exceed `per_round`.
  TurnQueue(asio::io_context& context, const Clock& clock, std::chrono::microseconds per_round);

  // Whether this round has time left, and nobody waits.
  bool try_take();
  // Waits for a later round, in order of arrival. It cannot be cancelled. requires: try_take() has just failed
  Task<> take();

 private:
  struct Rounds;
  std::shared_ptr<Rounds> rounds_;
};

}  // namespace cc
