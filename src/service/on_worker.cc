#include "service/on_worker.h"

#include <new>
#include <stop_token>

#include <boost/asio/cancellation_state.hpp>
#include <boost/asio/this_coro.hpp>

namespace cc::service {
namespace {

// Queue limits by type, for each I/O thread. A waiting task holds memory: a query some hundred bytes, a document its
// content.
constexpr std::array<unsigned, kKindsOfWork> kMost{256, 32, 64, 64, 64, 32, 8};

Error deadline_expired() {
  return {Code::timeout, "the time limit of the request expired before it was started; nothing was done: try again"};
}

}  // namespace

Result<WorkerSlot> WorkerSlot::take(Context& context, Work kind) {
  const auto index = static_cast<std::size_t>(kind);
  return take(context.working[index], kMost[index]);
}

Result<WorkerSlot> WorkerSlot::take(unsigned& taken, unsigned most) {
  if (taken < most) return WorkerSlot(taken);
  return fail(Code::exhausted, "the node has too many requests of this kind; nothing was done: try again in a second",
              R"({"retry_after_seconds":1})");
}

Error out_of_memory() {
  return {Code::exhausted, "not enough memory for this; nothing was done: try again later, or with less"};
}

Task<Result<>> run_on_worker(Context& context, const Call& call, Work kind, std::function<void(const Deadline&)> job) {
  CO_TRY(const WorkerSlot place, WorkerSlot::take(context, kind));
  std::stop_source stop;
  auto cancelled = (co_await asio::this_coro::cancellation_state).slot();
  if (cancelled.is_connected()) cancelled.assign([stop](auto) mutable { stop.request_stop(); });
  const Deadline until(context.clock, call.deadline, stop.get_token());
  co_return co_await offload(context.workers.of(kind), [&]() -> Result<> {
    if (until.passed()) return fail(deadline_expired());
    try {
      job(until);
      return {};
    } catch (const std::bad_alloc&) {
      return fail(out_of_memory());
    }
  });
}

}  // namespace cc::service
