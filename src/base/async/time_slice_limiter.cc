#include "base/async/time_slice_limiter.h"

#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace cc {

struct TimeSliceLimiter::State {
  asio::io_context& context;
  const Clock& clock;
  const std::chrono::microseconds budget_per_round;
  std::optional<SteadyTime> round_started_at{};  // Unset until the first try_acquire() of a round.
  std::deque<std::move_only_function<void()>> waiters{};

  bool has_budget() const { return clock.now() - *round_started_at < budget_per_round; }

  // The posted handler marks the end of the round: it runs after the handlers that are ready now, and after the loop
  // has polled for new events.
  static void start_round(const std::shared_ptr<State>& state) {
    state->round_started_at = state->clock.now();
    asio::post(state->context, [weak = std::weak_ptr(state)] {
      const auto self = weak.lock();
      if (!self) return;
      if (self->waiters.empty()) return self->round_started_at.reset();
      start_round(self);
      do {
        auto resume = std::move(self->waiters.front());
        self->waiters.pop_front();
        resume();
      } while (!self->waiters.empty() && self->has_budget());
    });
  }
};

TimeSliceLimiter::TimeSliceLimiter(asio::io_context& context, const Clock& clock,
                                   std::chrono::microseconds budget_per_round)
    : state_(new State{.context = context, .clock = clock, .budget_per_round = budget_per_round}) {}

bool TimeSliceLimiter::try_acquire() {
  if (state_->round_started_at) return state_->waiters.empty() && state_->has_budget();
  State::start_round(state_);
  return true;
}

Task<> TimeSliceLimiter::acquire() {
  return asio::async_initiate<const asio::use_awaitable_t<>, void()>(
      [state = state_.get()](auto resume) { state->waiters.emplace_back(std::move(resume)); }, asio::use_awaitable);
}

}  // namespace cc
