#include "server/service/response_work.h"

#include <new>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "server/service/context.h"
#include "server/service/errors.h"
#include "server/service/on_worker.h"

namespace cc::service {
namespace {

// The place of a request in the queue of its caller. The destructor wakes the next request.
class ResponseQueuePlace {
 public:
  ResponseQueuePlace(Context& context, const std::string& caller)
      : queues_(context.response_queues),
        queue_(queues_.try_emplace(caller).first),
        timer_(queue_->second.emplace(queue_->second.end(), context.io)) {}
  ResponseQueuePlace(const ResponseQueuePlace&) = delete;
  ResponseQueuePlace& operator=(const ResponseQueuePlace&) = delete;
  ~ResponseQueuePlace() {
    queue_->second.erase(timer_);
    if (queue_->second.empty()) {
      queues_.erase(queue_);
    } else {
      queue_->second.front().cancel();
    }
  }

  bool is_first() const { return timer_ == queue_->second.begin(); }
  asio::steady_timer& timer() const { return *timer_; }

 private:
  ResponseQueues& queues_;
  ResponseQueues::iterator queue_;
  std::list<asio::steady_timer>::iterator timer_;
};

}  // namespace

Task<Result<>> run_response_work(Context& context, const Call& call, std::uint64_t bytes, std::function<void()> job) {
  if (bytes < kLargeResponse) {
    job();
    co_return Result<>{};
  }
  const ResponseQueuePlace place(context, call.caller->name);
  if (!place.is_first()) {
    place.timer().expires_after(call.deadline - context.clock.now());
    co_await place.timer().async_wait(asio::as_tuple(asio::deferred));
  }
  if (!place.is_first()) {
    co_return fail(errors::LargeResponseQueueTimeout{});
  }
  co_return co_await offload(context.workers.for_responses(), [&]() -> Result<> {
    try {
      job();
      return {};
    } catch (const std::bad_alloc&) {
      return fail(out_of_memory());
    }
  });
}

}  // namespace cc::service
