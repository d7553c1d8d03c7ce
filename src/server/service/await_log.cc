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
constexpr std::chrono::milliseconds kGracePeriod{500};
constexpr std::chrono::seconds kHealthPollInterval{1};

}  // namespace

void deliver_log_response(LogResponse response) {
  response.request->response = std::move(response.response);
  response.request->timer.cancel();
}

Task<Result<std::string>> await_log_response(ServiceContext& services, SteadyTime deadline, LogOperation operation,
                                             LogWaitAbortPolicy abort_policy) {
  const SteadyTime::duration timeout = std::max(deadline - services.clock.now(), SteadyTime::duration::zero());
  const SteadyTime hard_deadline = SteadyTime::clock::now() + timeout + kGracePeriod;
  const auto pending = std::make_shared<PendingLogRequest>(
      services.io, std::min<SteadyTime::duration>(timeout + kGracePeriod, kHealthPollInterval));
  operation(std::chrono::ceil<consensus::Log::Timeout>(timeout),
            [&inbox = *services.log_responses, request = pending](Result<std::string> response) mutable {
              inbox.post({.request = std::move(request), .response = std::move(response)});
            });
  // The response cannot slip in before the wait starts: the inbox delivers it on this thread.
  for (;;) {
    const auto [cancelled] = co_await pending->timer.async_wait(asio::as_tuple(asio::deferred));
    if (pending->response) co_return *std::move(pending->response);
    if (cancelled) co_return fail(errors::RequestCancelledWhileWaiting{});
    const consensus::Status status = services.raft_cluster->status();
    if (status.left_behind && (status.stalled || abort_policy == LogWaitAbortPolicy::if_lagging))
      co_return fail(errors::NodeLeftBehind{});
    if (pending->timer.expiry() >= hard_deadline)
      co_return fail(has_leader(status) ? Error(errors::LogNotAnsweredInTime{}) : Error(errors::NoLeaderInTime{}));
    pending->timer.expires_at(std::min<SteadyTime>(hard_deadline, SteadyTime::clock::now() + kHealthPollInterval));
  }
}

}  // namespace cc::service
