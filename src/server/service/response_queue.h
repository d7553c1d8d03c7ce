// Schedules the building of responses fairly among owners. Large responses are built on the WorkKind::read pool, and
// short jobs on the I/O thread. Each I/O thread runs an owner's jobs one at a time. The queues are unbounded, because
// all instances of an application may start at once and a waiting job needs little memory.
//
// All objects here belong to one I/O thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>

#include <boost/asio/steady_timer.hpp>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "server/identity/quota_owner.h"

namespace cc::service {

struct RequestContext;
struct ServiceContext;

// Below this size, building a response is faster than handing it to another thread.
inline constexpr std::uint64_t kLargeResponseThresholdBytes = 32u << 10;
// The fixed cost of one config or key, expressed in bytes of content.
inline constexpr std::uint64_t kEstimatedResponseBytesPerItem = 128;

// The requests of one I/O thread, by owner. The first one runs; the others wait until their timer is cancelled.
using ResponseWaitersByOwner = std::map<identity::QuotaOwner, std::list<asio::steady_timer>>;

// A request's position in its owner's queue. The destructor wakes the next request. Must not outlive `services`.
class ResponseQueueTicket {
 public:
  ResponseQueueTicket(ServiceContext& services, const identity::QuotaOwner& owner);
  ResponseQueueTicket(ServiceContext& services, const identity::QuotaOwner& owner, ResponseWaitersByOwner& queues);
  ResponseQueueTicket(const ResponseQueueTicket&) = delete;
  ResponseQueueTicket& operator=(const ResponseQueueTicket&) = delete;
  ~ResponseQueueTicket();

  // Waits until this ticket is first in the queue. Fails with timeout at the deadline.
  Task<Result<>> await_turn(SteadyTime deadline);
  // Like await_turn(), but then yields so that the thread can serve other connections. Use it before short jobs on this
  // thread.
  Task<Result<>> await_turn_and_yield(SteadyTime deadline);
  // Runs `job` on a worker. It may refer to the caller's variables, but not to the view. await_turn() must have
  // succeeded.
  Task<Result<>> await_turn_and_run(std::function<void()> job);

 private:
  bool is_first() const { return timer_ == queue_->second.begin(); }

  ServiceContext& services_;
  ResponseWaitersByOwner& queues_;
  ResponseWaitersByOwner::iterator queue_;
  std::list<asio::steady_timer>::iterator timer_;
  bool has_waited_ = false;
};

// Tracks the time that each owner spends on short jobs (parsing, selecting, encoding) on one I/O thread. One such job
// delays nobody, but a hundred in a row do.
class CpuBudget {
 public:
  // Runs `job` and charges its duration to `owner`.
  void run_and_charge(const Clock& clock, const identity::QuotaOwner& owner, const std::function<void()>& job);
  void charge(const Clock& clock, const identity::QuotaOwner& owner, SteadyTime::duration cost);
  // Returns true if the owner has recently used more than 0.5% of the thread's time, and more than 5 ms. Its jobs must
  // then queue.
  bool is_exhausted(const Clock& clock, const identity::QuotaOwner& owner) const;

 private:
  std::map<identity::QuotaOwner, SteadyTime> refilled_at_;  // when each owner's budget will be full again
  std::size_t sweep_threshold_ = 0;
};

// Runs `job` on this thread, queueing first if the owner's CpuBudget is exhausted. Fails with timeout if the deadline
// passes in the queue.
Task<Result<>> run_with_cpu_budget(ServiceContext& services, const RequestContext& ctx, std::function<void()> job);

}  // namespace cc::service
