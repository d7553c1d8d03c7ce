#include "server/service/cluster/read_consistency.h"

#include <algorithm>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "model/errors.h"
#include "server/service/cluster/errors.h"
#include "server/service/errors.h"

namespace cc::service {
namespace {

// For a revision that a client names. Apollo's clients wait for five seconds.
constexpr std::chrono::milliseconds kClientRevisionTimeout{500}, kStaleClientRevisionTimeout{2000};

// For each I/O thread. A barrier needs no login, stays in the log when its client disconnects, and stays there for ever
// if the log thread hangs.
constexpr long kMaxBarriers = 16'384;

Task<Result<>> await_revision(ServiceContext& services, SessionPtr session, SteadyTime deadline, Revision target) {
  const SteadyTime start = services.clock.now();
  const SteadyTime wait_deadline = std::min<SteadyTime>(deadline, start + kCatchUpTimeout);
  asio::steady_timer timer(services.io);
  const SessionListener listener(*session, [&timer] { timer.cancel(); });
  view::Waiter waiter;
  while (services.view.revision() < target) {
    if (services.stopping) co_return fail(errors::NodeStoppingUseAnother{});
    const SteadyTime now = services.clock.now();
    if (now >= wait_deadline) {
      const Revision current = services.view.revision();
      co_return fail(errors::RevisionNotReached{.revision = current,
                                                .wanted = target,
                                                .waited = format_duration(
                                                    std::chrono::ceil<std::chrono::milliseconds>(now - start))},
                     boost::json::serialize(boost::json::object{{"revision", current}, {"retry_after_seconds", 1}}));
    }
    timer.expires_after(wait_deadline - now);
    if (!waiter.is_waiting()) services.view.add_revision_waiter(waiter, target, listener.wake());
    co_await timer.async_wait(asio::as_tuple(asio::deferred));
  }
  co_return Result<>{};
}

}  // namespace

Task<Result<>> await_read_barrier(ServiceContext& services, SteadyTime deadline, LogWaitAbortPolicy abort_policy) {
  if (services.barrier_refcount.use_count() > kMaxBarriers) co_return fail(errors::NodeMayBeBehind{});
  const auto send_barrier = [&](consensus::Log::Timeout timeout, consensus::Log::ResponseCallback on_response) {
    services.raft_cluster->read_barrier(timeout, [on_response = std::move(on_response),
                                                  barrier_ref = services.barrier_refcount](Result<> result) mutable {
      result ? on_response(std::string()) : on_response(fail(std::move(result).error()));
    });
  };
  CO_TRYV(co_await await_log_response(services, deadline, send_barrier, abort_policy));
  co_return Result<>{};
}

Task<Result<>> await_consistency(ServiceContext& services, SessionPtr session, SteadyTime deadline,
                                 ReadConsistency consistency) {
  if (consistency.linearizable) {
    if (auto reached = co_await await_read_barrier(services, deadline); !reached) {
      co_return fail(std::move(reached).error().with_advice(errors::ReadWithoutStrongConsistency{}));
    }
  }
  if (services.view.revision() >= consistency.min_revision) co_return Result<>{};
  co_return co_await await_revision(services, std::move(session), deadline, consistency.min_revision);
}

Task<Result<>> await_client_revision(ServiceContext& services, SessionPtr session, Revision revision) {
  if (services.view.revision() >= revision || services.raft_cluster->is_single_node()) co_return Result<>{};
  if (const consensus::Status log = services.raft_cluster->status(); !log.stale || log.catching_up) {
    const SteadyTime wait_deadline =
        services.clock.now() +
        (services.raft_cluster->is_local_node_stale() ? kStaleClientRevisionTimeout : kClientRevisionTimeout);
    if (co_await await_revision(services, std::move(session), wait_deadline, revision)) co_return Result<>{};
  }
  if (!services.raft_cluster->is_local_node_stale() && !services.stopping) co_return Result<>{};
  co_return fail(errors::NodeBehindClient{.wanted = revision, .revision = services.view.revision()});
}

}  // namespace cc::service
