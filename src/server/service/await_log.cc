#include "server/service/await_log.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "server/service/context.h"
#include "server/service/errors.h"

namespace cc::service {

namespace {

// The log reports its own timeouts, with the reason. This is the additional time before the caller gives up.
constexpr std::chrono::milliseconds kGrace{500};

}  // namespace

void take(LogAnswer answer) {
  answer.to->answer = std::move(answer.answer);
  answer.to->timer.cancel();
}

Task<Result<std::string>> await_log(Context& context, Mono deadline, AskLog ask) {
  const Mono::duration timeout = std::max(deadline - context.clock.now(), Mono::duration::zero());
  const auto pending = std::make_shared<Pending>(context.io, timeout + kGrace);
  ask(std::chrono::ceil<consensus::Log::Timeout>(timeout),
      [&inbox = *context.answers, to = pending](Result<std::string> answer) mutable {
        inbox.put({.to = std::move(to), .answer = std::move(answer)});
      });
  const auto [ended] = co_await pending->timer.async_wait(asio::as_tuple(asio::deferred));
  if (pending->answer) co_return *std::move(pending->answer);
  if (ended) co_return fail(errors::RequestCancelledWhileWaiting{});
  if (!takes_changes(context.group->status())) {
    co_return fail(errors::NoLeaderInTime{});
  }
  co_return fail(errors::LogNotAnsweredInTime{});
}

}  // namespace cc::service
