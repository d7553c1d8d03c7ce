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

struct Call;
struct Context;

// A smaller response is built in less time than a change of threads takes. In bytes.
inline constexpr std::uint64_t kLargeResponse = 32u << 10;
// The work for one config or key, apart from its content, as a number of bytes.
inline constexpr std::uint64_t kResponseBytesPerItem = 128;

// The requests of one I/O thread, by owner. The first one runs; the others wait until their timer is cancelled.
using ResponseQueues = std::map<identity::Owner, std::list<asio::steady_timer>>;

// The place of a request in the queue of its owner. The destructor wakes the next request.
class ResponseTurn {
 public:
  ResponseTurn(Context& context, const identity::Owner& owner);
  ResponseTurn(Context& context, const identity::Owner& owner, ResponseQueues& queues);
  ResponseTurn(const ResponseTurn&) = delete;
  ResponseTurn& operator=(const ResponseTurn&) = delete;
  ~ResponseTurn();

  // Waits until it is the first. timeout at the deadline.
  Task<Result<>> wait(Mono deadline);
  // The same, and then lets the thread serve its other connections. For short work on this thread.
  Task<Result<>> wait_and_yield(Mono deadline);
  // Runs `job` on a worker. It may refer to variables of the caller, but not to the view. requires: wait() has
  // succeeded.
  Task<Result<>> run(std::function<void()> job);

 private:
  bool is_first() const { return timer_ == queue_->second.begin(); }

  Context& context_;
  ResponseQueues& queues_;
  ResponseQueues::iterator queue_;
  std::list<asio::steady_timer>::iterator timer_;
  bool has_waited_ = false;
};

// The time that owners have used on one I/O thread for short work: parsing, selecting and encoding. One such job
// delays nobody, but those of a hundred connections in a row do.
class ThreadTime {
 public:
  // Runs `job`, and counts its time.
  void run(const Clock& clock, const identity::Owner& owner, const std::function<void()>& job);
  // Whether the owner has recently used more than 0.5 % of the thread, and more than 5 ms. It must take turns then.
  bool is_used_up(const Clock& clock, const identity::Owner& owner) const;

 private:
  std::map<identity::Owner, Mono> paid_at_;  // when the share will have covered the time that was used
  std::size_t forget_at_ = 0;
};

// Runs `job` on this thread; in the owner's turn if its time is used up. timeout if that is after the deadline.
Task<Result<>> run_short_work(Context& context, const Call& call, std::function<void()> job);

}  // namespace cc::service
