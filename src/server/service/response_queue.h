// Builds large responses for applications outside of the I/O thread, on Work::read. The jobs of one owner run one after
// the other. There is no queue limit: all instances of an application may start at the same time, and a waiting job
// needs little memory. Short work stays on the I/O thread, where owners take turns.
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
#include "server/identity/owner.h"

namespace cc::service {

struct RequestContext;
struct ServiceContext;

// A smaller response is built in less time than a change of threads takes. In bytes.
inline constexpr std::uint64_t kLargeResponseBytes = 32u << 10;
// The work for one config or key, apart from its content, as a number of bytes.
inline constexpr std::uint64_t kResponseBytesPerItem = 128;

// The requests of one I/O thread, by owner. The first one runs; the others wait until their timer is cancelled.
using ResponseQueues = std::map<identity::Owner, std::list<asio::steady_timer>>;

// The place of a request in the queue of its owner. The destructor wakes the next request.
class ResponseQueueTicket {
 public:
  ResponseQueueTicket(ServiceContext& services, const identity::Owner& owner);
  ResponseQueueTicket(ServiceContext& services, const identity::Owner& owner, ResponseQueues& queues);
  ResponseQueueTicket(const ResponseQueueTicket&) = delete;
  ResponseQueueTicket& operator=(const ResponseQueueTicket&) = delete;
  ~ResponseQueueTicket();

  // Waits until it is the first. timeout at the deadline.
  Task<Result<>> wait(SteadyTime deadline);
  // The same, and then lets the thread serve its other connections. For short work on this thread.
  Task<Result<>> wait_and_yield(SteadyTime deadline);
  // Runs `job` on a worker. It may refer to variables of the caller, but not to the view. requires: wait() has
  // succeeded.
  Task<Result<>> run(std::function<void()> job);

 private:
  bool is_first() const { return timer_ == queue_->second.begin(); }

  ServiceContext& services_;
  ResponseQueues& queues_;
  ResponseQueues::iterator queue_;
  std::list<asio::steady_timer>::iterator timer_;
  bool has_waited_ = false;
};

// The time that owners have used on one I/O thread for short work: parsing, selecting and encoding. One such job
// delays nobody, but those of a hundred connections in a row do.
class CpuBudget {
 public:
  // Runs `job`, and counts its time.
  void run(const Clock& clock, const identity::Owner& owner, const std::function<void()>& job);
  // Whether the owner has recently used more than 0.5 % of the thread, and more than 5 ms. It must take turns then.
  bool is_exhausted(const Clock& clock, const identity::Owner& owner) const;

 private:
  std::map<identity::Owner, SteadyTime> refilled_at_;  // when the share will have covered the time that was used
  std::size_t sweep_threshold_ = 0;
};

// Runs `job` on this thread; in the owner's turn if its time is used up. timeout if that is after the deadline.
Task<Result<>> run_with_cpu_budget(ServiceContext& services, const RequestContext& ctx, std::function<void()> job);

}  // namespace cc::service
