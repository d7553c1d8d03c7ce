#include "server/service/run_on_worker.h"

#include <algorithm>
#include <array>
#include <new>
#include <stop_token>

#include <boost/asio/cancellation_state.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include "server/service/errors.h"

namespace cc::service {
namespace {

// Queue limits by type, for each I/O thread. A waiting task holds memory: a query some hundred bytes, a document its
// content.
constexpr std::array<unsigned, kWorkKindCount> kQueueCapacity{256, 32, 64, 64, 64, 32, 8, 64, 1024, 1024, 8, 256, 32};

}  // namespace

Result<WorkerSlot> WorkerSlot::acquire(WorkerQueueUsage& usage, unsigned max_slots, const identity::QuotaOwner& owner) {
  constexpr unsigned kReservedSlots = 4;
  const auto it = usage.slots_by_owner.find(owner);
  const bool is_light_user = it == usage.slots_by_owner.end() || it->second < std::min(kReservedSlots, max_slots / 2);
  if (usage.used_slots >= (is_light_user ? 2 * max_slots : max_slots))
    return fail(errors::WorkerQueueFull{}, R"({"retry_after_seconds":1})");
  return WorkerSlot(usage, owner);
}

WorkerSlot::WorkerSlot(WorkerQueueUsage& usage, const identity::QuotaOwner& owner)
    : usage_(&usage), owner_entry_(usage.slots_by_owner.try_emplace(owner).first) {
  ++usage.used_slots;
  ++owner_entry_->second;
}

WorkerSlot::~WorkerSlot() {
  if (usage_ == nullptr) return;
  --usage_->used_slots;
  if (--owner_entry_->second == 0) usage_->slots_by_owner.erase(owner_entry_);
}

UrgentScope::UrgentScope(const RequestContext& ctx) : ctx_(ctx), was_urgent_(ctx.is_urgent) {
  ctx.is_urgent = ctx.caller->has_permission_anywhere(Permission::publish) ||
                  ctx.caller->has_permission_anywhere(Permission::edit_draft);
}

Task<Result<>> run_worker_job(ServiceContext& services, const RequestContext& ctx, WorkKind kind,
                              std::function<void(const Deadline&)> job) {
  if (ctx.is_urgent) kind = ctx.dry_run ? WorkKind::urgent_preview : WorkKind::urgent;
  const identity::QuotaOwner owner = ctx.quota_owner();
  const auto index = static_cast<std::size_t>(kind);
  CO_TRY(const WorkerSlot slot, WorkerSlot::acquire(services.worker_queue_usage[index], kQueueCapacity[index], owner));
  std::stop_source stop;
  auto cancelled = (co_await asio::this_coro::cancellation_state).slot();
  if (cancelled.is_connected()) cancelled.assign([stop](auto) mutable { stop.request_stop(); });
  asio::steady_timer expiry(services.io, ctx.deadline - services.clock.now());
  expiry.async_wait([stop](const boost::system::error_code& destroyed) mutable {
    if (!destroyed) stop.request_stop();
  });
  const Deadline deadline(services.clock, ctx.deadline, stop.get_token());
  std::optional<Result<>> result;
  const auto work = [&] {
    if (deadline.is_expired()) return;
    try {
      job(deadline);
      result.emplace();
    } catch (const std::bad_alloc&) {
      result.emplace(fail(errors::RequestOutOfMemory{}));
    }
  };
  co_await services.workers.run(kind, owner, work, stop.get_token());
  if (!result) co_return fail(errors::ExpiredBeforeStart{});
  co_return *std::move(result);
}

}  // namespace cc::service
