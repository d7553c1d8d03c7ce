// Builds large responses outside of the I/O thread. The jobs of one caller run one after the other, so that they delay
// the job of another caller by at most one job for each I/O thread. There is no queue limit: all instances of an
// application may start at the same time, and a waiting job needs little memory.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <string_view>

#include <boost/asio/steady_timer.hpp>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"

namespace cc::service {

struct Call;
struct Context;

// A smaller response is built in less time than a change of threads takes. In bytes.
inline constexpr std::uint64_t kLargeResponse = 32u << 10;
// The work for one config or key, apart from its content, as a number of bytes.
inline constexpr std::uint64_t kResponseBytesPerItem = 128;

// The requests of one I/O thread, by caller. The first one runs; the others wait until their timer is cancelled.
using ResponseQueues = std::map<std::string, std::list<asio::steady_timer>>;

// The place of a request in the queue of its caller. The destructor wakes the next request.
class ResponseTurn {
 public:
  ResponseTurn(Context& context, std::string_view caller);
  ResponseTurn(const ResponseTurn&) = delete;
  ResponseTurn& operator=(const ResponseTurn&) = delete;
  ~ResponseTurn();

  // Waits until it is the first. timeout at the deadline.
  Task<Result<>> wait(Mono deadline);
  // Runs `job` on a worker. requires: wait() has succeeded.
  Task<Result<>> run(std::function<void()> job);

 private:
  bool is_first() const { return timer_ == queue_->second.begin(); }

  Context& context_;
  ResponseQueues::iterator queue_;
  std::list<asio::steady_timer>::iterator timer_;
};

// Runs `job`: on this thread if `bytes`, the estimated size of its result, is less than kLargeResponse, otherwise on a
// worker. It may refer to variables of the caller, but not to the view. timeout if it has not started at the deadline.
Task<Result<>> run_response_work(Context& context, const Call& call, std::uint64_t bytes, std::function<void()> job);

}  // namespace cc::service
