#include "server/service/response_work.h"

#include <algorithm>
#include <chrono>
#include <new>
#include <optional>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "server/service/context.h"
#include "server/service/errors.h"
#include "server/service/on_worker.h"

namespace cc::service {

ResponseTurn::ResponseTurn(Context& context, const identity::Owner& owner)
    : ResponseTurn(context, owner, context.response_queues) {}

ResponseTurn::ResponseTurn(Context& context, const identity::Owner& owner, ResponseQueues& queues)
    : context_(context),
      queues_(queues),
      queue_(queues.try_emplace(owner).first),
      timer_(queue_->second.emplace(queue_->second.end(), context.io)) {}

ResponseTurn::~ResponseTurn() {
  queue_->second.erase(timer_);
  if (queue_->second.empty()) {
    queues_.erase(queue_);
  } else {
    queue_->second.front().cancel();
  }
}

Task<Result<>> ResponseTurn::wait(Mono deadline) {
  if (!is_first()) {
    has_waited_ = true;
    timer_->expires_after(deadline - context_.clock.now());
    co_await timer_->async_wait(asio::as_tuple(asio::deferred));
  }
  if (!is_first()) co_return fail(errors::LargeResponseQueueTimeout{});
  co_return Result<>{};
}

Task<Result<>> ResponseTurn::wait_and_yield(Mono deadline) {
  CO_TRYV(co_await wait(deadline));
  co_await asio::post(context_.io, asio::use_awaitable);
  co_return Result<>{};
}

Task<Result<>> ResponseTurn::run(std::function<void()> job) {
  Result<> done;
  const auto work = [&] {
    try {
      job();
    } catch (const std::bad_alloc&) {
      done = fail(out_of_memory());
    }
  };
  co_await context_.workers.run(Work::read, queue_->first, work, {}, has_waited_);
  co_return done;
}

void ThreadTime::run(const Clock& clock, const identity::Owner& owner, const std::function<void()>& job) {
  constexpr int kOwnersForAllTime = 200;
  constexpr std::size_t kRemembered = 1024;
  constexpr std::chrono::minutes kLongestDebt{1};
  const Mono began = clock.now();
  job();
  const Mono now = clock.now();
  if (paid_at_.size() >= forget_at_) {
    std::erase_if(paid_at_, [&](const auto& each) { return each.second <= now; });
    forget_at_ = std::max(kRemembered, 2 * paid_at_.size());
  }
  Mono& paid_at = paid_at_[owner];
  paid_at = std::min<Mono>(std::max(paid_at, began) + kOwnersForAllTime * (now - began), now + kLongestDebt);
}

bool ThreadTime::is_used_up(const Clock& clock, const identity::Owner& owner) const {
  const auto found = paid_at_.find(owner);
  return found != paid_at_.end() && found->second > clock.now() + std::chrono::seconds(1);
}

Task<Result<>> run_short_work(Context& context, const Call& call, std::function<void()> job) {
  const identity::Owner owner = call.owner();
  std::optional<ResponseTurn> turn;
  if (context.thread_time.is_used_up(context.clock, owner))
    CO_TRYV(co_await turn.emplace(context, owner).wait_and_yield(call.deadline));
  context.thread_time.run(context.clock, owner, job);
  co_return Result<>{};
}

}  // namespace cc::service
