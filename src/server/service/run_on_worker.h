// Runs the blocking work of a request on a worker thread.
//
//   CO_TRY(auto draft, co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::get_draft, address));
//
// The queues are bounded: if one is full, the request fails immediately with exhausted. A job that is still queued at
// the request's deadline never runs, and the request fails with timeout. A running job receives the deadline, at which
// SQL queries are interrupted. It expires early if the client disconnects or the node stops. No single owner can take
// all threads or all queue slots.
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

// Reserves a slot in a worker queue until it is destroyed. Belongs to one I/O thread.
class WorkerSlot {
 public:
  // Fails with exhausted if `max_slots` slots are taken. Owners that hold few slots are still admitted, up to twice
  // that number. `usage` must outlive the slot.
  static Result<WorkerSlot> acquire(WorkerQueueUsage& usage, unsigned max_slots, const identity::QuotaOwner& owner);
  WorkerSlot(WorkerSlot&& other) noexcept
      : usage_(std::exchange(other.usage_, nullptr)), owner_entry_(other.owner_entry_) {}
  WorkerSlot& operator=(WorkerSlot&&) = delete;
  ~WorkerSlot();

 private:
  WorkerSlot(WorkerQueueUsage& usage, const identity::QuotaOwner& owner);
  WorkerQueueUsage* usage_;
  decltype(WorkerQueueUsage::slots_by_owner)::iterator owner_entry_;
};

// While it exists, the jobs of a request run in WorkKind::urgent, or in WorkKind::urgent_preview for a dry run,
// whatever kind they ask for. Create one for a rollback or a stop, so that it never queues behind work that only
// informs. It has no effect for a caller who can only read. `ctx` must outlive it.
class UrgentScope {
 public:
  explicit UrgentScope(const RequestContext& ctx);
  UrgentScope(const UrgentScope&) = delete;
  UrgentScope& operator=(const UrgentScope&) = delete;
  ~UrgentScope() { ctx_.is_urgent = was_urgent_; }

 private:
  const RequestContext& ctx_;
  bool was_urgent_;
};

// The non-template part of run_on_worker(), compiled only once. Succeeds only if `job` ran to completion.
Task<Result<>> run_worker_job(ServiceContext& services, const RequestContext& ctx, WorkKind kind,
                              std::function<void(const Deadline&)> job);

// Runs `job(deadline)` on a worker, and returns its Result on this I/O thread. The job can safely refer to the caller's
// variables: once it has started, the caller waits for it, even after a timeout or cancellation.
template <class Job>
Task<std::invoke_result_t<Job&, const Deadline&>> run_on_worker(ServiceContext& services, const RequestContext& ctx,
                                                                WorkKind kind, Job job) {
  std::optional<std::invoke_result_t<Job&, const Deadline&>> result;
  CO_TRYV(
      co_await run_worker_job(services, ctx, kind, [&](const Deadline& deadline) { result.emplace(job(deadline)); }));
  co_return std::move(*result);
}

// Runs `query` against the SQLite state on a worker, with the request's deadline. It is a function that takes the
// state::Queries, or one of their methods followed by its arguments, which must outlive the task.
template <class Query, class... Args>
Task<std::invoke_result_t<Query&, const state::Queries&, const Args&...>> query_state(ServiceContext& services,
                                                                                      const RequestContext& ctx,
                                                                                      WorkKind kind, Query query,
                                                                                      const Args&... args) {
  return run_on_worker(services, ctx, kind,
                       [&services, query = std::move(query), &args...](const Deadline& deadline) mutable {
                         return std::invoke(query, services.queries.with_deadline(deadline), args...);
                       });
}

}  // namespace cc::service
