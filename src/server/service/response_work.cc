#include "server/service/response_work.h"

#include <new>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "server/service/context.h"
#include "server/service/errors.h"
#include "server/service/on_worker.h"

namespace cc::service {

ResponseTurn::ResponseTurn(Context& context, std::string_view caller)
    : context_(context),
      queue_(context.response_queues.try_emplace(std::string(caller)).first),
      timer_(queue_->second.emplace(queue_->second.end(), context.io)) {}

ResponseTurn::~ResponseTurn() {
  queue_->second.erase(timer_);
  if (queue_->second.empty()) {
    context_.response_queues.erase(queue_);
  } else {
    queue_->second.front().cancel();
  }
}

Task<Result<>> ResponseTurn::wait(Mono deadline) {
  if (!is_first()) {
    timer_->expires_after(deadline - context_.clock.now());
    co_await timer_->async_wait(asio::as_tuple(asio::deferred));
  }
  if (!is_first()) co_return fail(errors::LargeResponseQueueTimeout{});
  co_return Result<>{};
}

Task<Result<>> ResponseTurn::run(std::function<void()> job) {
  co_return co_await offload(context_.workers.for_responses(), [&]() -> Result<> {
    try {
      job();
      return {};
    } catch (const std::bad_alloc&) {
      return fail(out_of_memory());
    }
  });
}

Task<Result<>> run_response_work(Context& context, const Call& call, std::uint64_t bytes, std::function<void()> job) {
  if (bytes < kLargeResponse) {
    job();
    co_return Result<>{};
  }
  ResponseTurn turn(context, call.caller->name);
  CO_TRYV(co_await turn.wait(call.deadline));
  co_return co_await turn.run(std::move(job));
}

}  // namespace cc::service
