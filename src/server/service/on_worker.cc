#include "server/service/on_worker.h"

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
constexpr std::array<unsigned, kKindsOfWork> kMax{256, 32, 64, 64, 64, 32, 8, 64, 1024, 1024, 8};

}  // namespace

Result<WorkerSlot> WorkerSlot::take(QueuePlaces& places, unsigned max, const identity::Owner& owner) {
  constexpr unsigned kFewPlaces = 4;
  const auto own = places.by_owner.find(owner);
  const bool has_few = own == places.by_owner.end() || own->second < std::min(kFewPlaces, max / 2);
  if (places.taken >= (has_few ? 2 * max : max)) return fail(errors::WorkerQueueFull{}, R"({"retry_after_seconds":1})");
  return WorkerSlot(places, owner);
}

WorkerSlot::WorkerSlot(QueuePlaces& places, const identity::Owner& owner)
    : places_(&places), own_(places.by_owner.try_emplace(owner).first) {
  ++places.taken;
  ++own_->second;
}

WorkerSlot::~WorkerSlot() {
  if (places_ == nullptr) return;
  --places_->taken;
  if (--own_->second == 0) places_->by_owner.erase(own_);
}

Error out_of_memory() {
  return errors::RequestOutOfMemory{};
}

Task<Result<>> run_on_worker(Context& context, const Call& call, Work kind, std::function<void(const Deadline&)> job) {
  const identity::Owner owner = call.owner();
  const auto index = static_cast<std::size_t>(kind);
  CO_TRY(const WorkerSlot place, WorkerSlot::take(context.working[index], kMax[index], owner));
  std::stop_source stop;
  auto cancelled = (co_await asio::this_coro::cancellation_state).slot();
  if (cancelled.is_connected()) cancelled.assign([stop](auto) mutable { stop.request_stop(); });
  asio::steady_timer expiry(context.io, call.deadline - context.clock.now());
  expiry.async_wait([stop](const boost::system::error_code& destroyed) mutable {
    if (!destroyed) stop.request_stop();
  });
  const Deadline until(context.clock, call.deadline, stop.get_token());
  std::optional<Result<>> done;
  const auto work = [&] {
    if (until.passed()) return;
    try {
      job(until);
      done.emplace();
    } catch (const std::bad_alloc&) {
      done.emplace(fail(out_of_memory()));
    }
  };
  co_await context.workers.run(kind, owner, work, stop.get_token());
  if (!done) co_return fail(errors::ExpiredBeforeStart{});
  co_return *std::move(done);
}

}  // namespace cc::service
