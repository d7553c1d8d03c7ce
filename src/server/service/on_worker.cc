#include "server/service/on_worker.h"

#include <new>
#include <stop_token>
#include <string>

#include <boost/asio/cancellation_state.hpp>
#include <boost/asio/this_coro.hpp>

#include "server/service/errors.h"

namespace cc::service {
namespace {

// Queue limits by type, for each I/O thread. A waiting task holds memory: a query some hundred bytes, a document its
// content.
constexpr std::array<unsigned, kKindsOfWork> kMax{256, 32, 64, 64, 64, 32, 8, 64};

// A full queue still has room for callers with fewer tasks than this, up to twice its limit.
constexpr std::size_t kFewTasksOfACaller = 4;

// Callers without a login are told apart by their address. Names of users cannot contain '/'.
std::string owner_of_work(const Call& call) {
  const bool is_known = call.caller && call.caller->kind != identity::Caller::Kind::anonymous;
  return is_known ? call.caller->name : "address/" + call.address;
}

}  // namespace

Result<WorkerSlot> WorkerSlot::take(Context& context, Work kind, const std::string& caller) {
  const auto index = static_cast<std::size_t>(kind);
  const bool in_reserve =
      context.working[index] >= kMax[index] && context.workers.tasks_of(kind, caller) < kFewTasksOfACaller;
  return take(context.working[index], in_reserve ? 2 * kMax[index] : kMax[index]);
}

Result<WorkerSlot> WorkerSlot::take(unsigned& taken, unsigned max) {
  if (taken < max) return WorkerSlot(taken);
  return fail(errors::WorkerQueueFull{}, R"({"retry_after_seconds":1})");
}

Error out_of_memory() {
  return errors::RequestOutOfMemory{};
}

Task<Result<>> run_on_worker(Context& context, const Call& call, Work kind, std::function<void(const Deadline&)> job) {
  const std::string caller = owner_of_work(call);
  CO_TRY(const WorkerSlot place, WorkerSlot::take(context, kind, caller));
  std::stop_source stop;
  auto cancelled = (co_await asio::this_coro::cancellation_state).slot();
  if (cancelled.is_connected()) cancelled.assign([stop](auto) mutable { stop.request_stop(); });
  const Deadline until(context.clock, call.deadline, stop.get_token());
  Result<> done;
  co_await context.workers.run(kind, caller, [&] {
    if (until.passed()) {
      done = fail(errors::ExpiredBeforeStart{});
      return;
    }
    try {
      job(until);
    } catch (const std::bad_alloc&) {
      done = fail(out_of_memory());
    }
  });
  co_return done;
}

}  // namespace cc::service
