// Runs blocking work of a request on a worker thread, with limits.
//
//   CO_TRY(const Draft draft, co_await query_state(context, call, Work::query,
//                                          [&](const state::Queries& queries) { return queries.draft(key); }));
//   CO_TRY(auto sums, co_await on_worker(context, call, Work::parse,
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
#include "server/service/workers.h"

namespace cc::service {

// One task in the queues of an I/O thread. Its destructor releases the place.
class WorkerSlot {
 public:
  // exhausted when `max` places are taken. A full queue still has room for owners with few places, up to twice `max`.
  static Result<WorkerSlot> take(QueuePlaces& places, unsigned max, const identity::Owner& owner);
  WorkerSlot(WorkerSlot&& other) noexcept : places_(std::exchange(other.places_, nullptr)), own_(other.own_) {}
  WorkerSlot& operator=(WorkerSlot&&) = delete;
  ~WorkerSlot();

 private:
  WorkerSlot(QueuePlaces& places, const identity::Owner& owner);
  QueuePlaces* places_;
  decltype(QueuePlaces::by_owner)::iterator own_;
};

Error out_of_memory();

// on_worker() without a result: fails unless `job` has returned. It is no template, so that it is compiled once.
Task<Result<>> run_on_worker(Context& context, const Call& call, Work kind, std::function<void(const Deadline&)> job);

// `job(deadline)` returns a Result. It may refer to variables of the caller, which waits until it is done.
template <class Job>
Task<std::invoke_result_t<Job&, const Deadline&>> on_worker(Context& context, const Call& call, Work kind, Job job) {
  std::optional<std::invoke_result_t<Job&, const Deadline&>> answer;
  CO_TRYV(co_await run_on_worker(context, call, kind, [&](const Deadline& until) { answer.emplace(job(until)); }));
  co_return std::move(*answer);
}

template <class Question>
Task<std::invoke_result_t<Question&, const state::Queries&>> query_state(Context& context, const Call& call, Work kind,
                                                                         Question question) {
  return on_worker(context, call, kind, [&context, question = std::move(question)](const Deadline& until) mutable {
    return question(context.queries.until(until));
  });
}

}  // namespace cc::service
