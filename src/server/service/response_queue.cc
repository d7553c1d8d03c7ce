#include "server/service/response_queue.h"

#include <algorithm>
#include <chrono>
#include <new>
#include <optional>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "server/service/context.h"
#include "server/service/errors.h"

namespace cc::service {

ResponseQueueTicket::ResponseQueueTicket(ServiceContext& services, const identity::QuotaOwner& owner)
    : ResponseQueueTicket(services, owner, services.response_queues) {}

ResponseQueueTicket::ResponseQueueTicket(ServiceContext& services, const identity::QuotaOwner& owner,
                                         ResponseWaitersByOwner& queues)
    : services_(services),
      queues_(queues),
      queue_(queues.try_emplace(owner).first),
      timer_(queue_->second.emplace(queue_->second.end(), services.io)) {}

ResponseQueueTicket::~ResponseQueueTicket() {
  queue_->second.erase(timer_);
  if (queue_->second.empty()) {
    queues_.erase(queue_);
  } else {
    queue_->second.front().cancel();
  }
}

Task<Result<>> ResponseQueueTicket::await_turn(SteadyTime deadline) {
  if (!is_first()) {
    has_waited_ = true;
    timer_->expires_after(deadline - services_.clock.now());
    co_await timer_->async_wait(asio::as_tuple(asio::deferred));
  }
  if (!is_first()) co_return fail(errors::LargeResponseQueueTimeout{});
  co_return Result<>{};
}

Task<Result<>> ResponseQueueTicket::await_turn_and_yield(SteadyTime deadline) {
  CO_TRYV(co_await await_turn(deadline));
  co_await asio::post(services_.io, asio::use_awaitable);
  co_return Result<>{};
}

Task<Result<>> ResponseQueueTicket::await_turn_and_run(std::function<void()> job) {
  Result<> result;
  const auto work = [&] {
    try {
      job();
    } catch (const std::bad_alloc&) {
      result = fail(errors::RequestOutOfMemory{});
    }
  };
  co_await services_.workers.run(WorkKind::config_read, queue_->first, work, {}, has_waited_);
  co_return result;
}

void CpuBudget::run_and_charge(const Clock& clock, const identity::QuotaOwner& owner,
                               const std::function<void()>& job) {
  const SteadyTime start = clock.now();
  job();
  charge(clock, owner, clock.now() - start);
}

void CpuBudget::charge(const Clock& clock, const identity::QuotaOwner& owner, SteadyTime::duration cost) {
  constexpr int kCostFactor = 200;
  constexpr std::size_t kMinSweepThreshold = 1024;
  constexpr std::chrono::minutes kMaxDebt{1};
  const SteadyTime now = clock.now();
  if (refilled_at_.size() >= sweep_threshold_) {
    std::erase_if(refilled_at_, [&](const auto& entry) { return entry.second <= now; });
    sweep_threshold_ = std::max(kMinSweepThreshold, 2 * refilled_at_.size());
  }
  SteadyTime& refilled_at = refilled_at_[owner];
  refilled_at = std::min<SteadyTime>(std::max(refilled_at, now - cost) + kCostFactor * cost, now + kMaxDebt);
}

bool CpuBudget::is_exhausted(const Clock& clock, const identity::QuotaOwner& owner) const {
  const auto found = refilled_at_.find(owner);
  return found != refilled_at_.end() && found->second > clock.now() + std::chrono::seconds(1);
}

Task<Result<>> run_with_cpu_budget(ServiceContext& services, const RequestContext& ctx, std::function<void()> job) {
  const identity::QuotaOwner owner = ctx.quota_owner();
  std::optional<ResponseQueueTicket> ticket;
  if (services.cpu_budget.is_exhausted(services.clock, owner))
    CO_TRYV(co_await ticket.emplace(services, owner).await_turn_and_yield(ctx.deadline));
  services.cpu_budget.run_and_charge(services.clock, owner, job);
  co_return Result<>{};
}

}  // namespace cc::service
