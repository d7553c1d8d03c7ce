#include "server/service/await_log.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "model/errors.h"
#include "server/service/context.h"
#include "server/service/errors.h"

namespace cc::service {

namespace {

// The log reports its own timeouts, with the reason. This is the additional time before the caller gives up.
constexpr std::chrono::milliseconds kGrace{500};
constexpr std::chrono::seconds kLookAtOwnNode{1};

}  // namespace

void take(LogAnswer answer) {
  answer.to->answer = std::move(answer.answer);
  answer.to->timer.cancel();
}

Task<Result<std::string>> await_log(Context& context, Mono deadline, AskLog ask, GiveUp give_up) {
  const Mono::duration timeout = std::max(deadline - context.clock.now(), Mono::duration::zero());
  const Mono end = Mono::clock::now() + timeout + kGrace;
  const auto pending =
      std::make_shared<Pending>(context.io, std::min<Mono::duration>(timeout + kGrace, kLookAtOwnNode));
  ask(std::chrono::ceil<consensus::Log::Timeout>(timeout),
      [&inbox = *context.answers, to = pending](Result<std::string> answer) mutable {
        inbox.put({.to = std::move(to), .answer = std::move(answer)});
      });
  for (;;) {
    const auto [ended] = co_await pending->timer.async_wait(asio::as_tuple(asio::deferred));
    if (pending->answer) co_return *std::move(pending->answer);
    if (ended) co_return fail(errors::RequestCancelledWhileWaiting{});
    const consensus::Status status = context.group->status();
    if (status.left_behind && (status.stalled || give_up == GiveUp::when_left_behind))
      co_return fail(errors::NodeLeftBehind{});
    if (pending->timer.expiry() >= end)
      co_return fail(follows_a_leader(status) ? Error(errors::LogNotAnsweredInTime{})
                                              : Error(errors::NoLeaderInTime{}));
    pending->timer.expires_at(std::min<Mono>(end, Mono::clock::now() + kLookAtOwnNode));
  }
}

}  // namespace cc::service
