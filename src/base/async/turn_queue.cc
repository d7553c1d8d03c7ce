#include "base/async/turn_queue.h"

#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace cc {

struct TurnQueue::Rounds {
  asio::io_context& context;
  const Clock& clock;
  const std::chrono::microseconds per_round;
  std::optional<Mono> began{};  // of this round; nothing if no work has asked for a turn in it
  std::deque<std::move_only_function<void()>> waiting{};

  bool has_time() const { return clock.now() - *began < per_round; }

  // A posted handler runs after those that are ready now, and after the loop has looked for new events.
  static void begin(const std::shared_ptr<Rounds>& rounds) {
    rounds->began = rounds->clock.now();
    asio::post(rounds->context, [weak = std::weak_ptr(rounds)] {
      const auto self = weak.lock();
      if (!self) return;
      if (self->waiting.empty()) return self->began.reset();
      begin(self);
      do {
        auto resume = std::move(self->waiting.front());
        self->waiting.pop_front();
        resume();
      } while (!self->waiting.empty() && self->has_time());
    });
  }
};

TurnQueue::TurnQueue(asio::io_context& context, const Clock& clock, std::chrono::microseconds per_round)
    : rounds_(new Rounds{.context = context, .clock = clock, .per_round = per_round}) {}

bool TurnQueue::try_take() {
  if (rounds_->began) return rounds_->waiting.empty() && rounds_->has_time();
  Rounds::begin(rounds_);
  return true;
}

Task<> TurnQueue::take() {
  return asio::async_initiate<const asio::use_awaitable_t<>, void()>(
      [rounds = rounds_.get()](auto resume) { rounds->waiting.emplace_back(std::move(resume)); }, asio::use_awaitable);
}

}  // namespace cc
