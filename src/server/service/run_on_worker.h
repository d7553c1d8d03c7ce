// Runs blocking work of a request on a worker thread, with limits.
//
//   CO_TRY(const Draft draft, co_await query_state(context, call, WorkKind::query,
//                                          [&](const state::Queries& queries) { return queries.draft(key); }));
//   CO_TRY(auto sums, co_await run_on_worker(context, call, WorkKind::parse,
//                                        [&](const Deadline& until) { return check(files, until); }));
//
// The queues are limited: when one is full, the request fails immediately with `exhausted`. A request whose work still
// waits at its deadline ends then: `timeout`, and nothing was done. Running work gets the deadline, at which
// SQL queries are interrupted. When the client disconnects or the node stops, the request is cancelled, which ends the
// deadline early. One owner can take neither all threads nor all places of a queue.
#pragma once

#include <functional>
#include <optional>
#include <type_traits>
#include <utility>

#include "base/async/deadline.h"
#include "base/async/task.h"
#include "base/result.h"
#include "server/service/context.h"
#include "server/service/worker_pools.h"

namespace cc::service {

// One task in the queues of an I/O thread. Its destructor releases the place.
class WorkerSlot {
 public:
  // exhausted when `max_slots` places are taken. A full queue still has room for owners with few places, up to twice
  // `max_slots`.
  static Result<WorkerSlot> acquire(WorkerQueueUsage& usage, unsigned max_slots, const identity::Owner& owner);
  WorkerSlot(WorkerSlot&& other) noexcept
      : usage_(std::exchange(other.usage_, nullptr)), owner_entry_(other.owner_entry_) {}
  WorkerSlot& operator=(WorkerSlot&&) = delete;
  ~WorkerSlot();

 private:
  WorkerSlot(WorkerQueueUsage& usage, const identity::Owner& owner);
  WorkerQueueUsage* usage_;
  decltype(WorkerQueueUsage::slots_by_owner)::iterator owner_entry_;
};

Error out_of_memory_error();

// run_on_worker() without a result: fails unless `job` has returned. It is no template, so that it is compiled once.
Task<Result<>> run_worker_job(ServiceContext& services, const RequestContext& ctx, WorkKind kind,
                              std::function<void(const Deadline&)> job);

// `job(deadline)` returns a Result. It may refer to variables of the caller, which waits until it is done.
template <class Job>
Task<std::invoke_result_t<Job&, const Deadline&>> run_on_worker(ServiceContext& services, const RequestContext& ctx,
                                                                WorkKind kind, Job job) {
  std::optional<std::invoke_result_t<Job&, const Deadline&>> result;
  CO_TRYV(
      co_await run_worker_job(services, ctx, kind, [&](const Deadline& deadline) { result.emplace(job(deadline)); }));
  co_return std::move(*result);
}

template <class Query>
Task<std::invoke_result_t<Query&, const state::Queries&>> query_state(ServiceContext& services,
                                                                      const RequestContext& ctx, WorkKind kind,
                                                                      Query query) {
  return run_on_worker(services, ctx, kind, [&services, query = std::move(query)](const Deadline& deadline) mutable {
    return query(services.queries.with_deadline(deadline));
  });
}

}  // namespace cc::service
