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
constexpr std::chrono::milliseconds kOnItsWay{500}, kOnItsWayToStaleNode{2000};

// For each I/O thread. A barrier needs no login, stays in the log when its client disconnects, and stays there for ever
// if the log thread hangs.
constexpr long kMaxBarriers = 16'384;

// Registers a wait with the session, which wakes it when the node stops.
class Woken {
 public:
  Woken(SessionPtr session, std::function<void()> wake) : session_(std::move(session)), wake_(std::move(wake)) {
    session_->add_wait(wake_);
  }
  Woken(const Woken&) = delete;
  Woken& operator=(const Woken&) = delete;
  ~Woken() { session_->remove_wait(wake_); }
  const std::function<void()>& wake() const { return wake_; }

 private:
  SessionPtr session_;
  std::function<void()> wake_;
};

Task<Result<>> await_revision(Context& context, SessionPtr session, Mono deadline, Revision wanted) {
  const Mono began = context.clock.now();
  const Mono until = std::min<Mono>(deadline, began + kLongestCatchUp);
  asio::steady_timer timer(context.io);
  const Woken woken(std::move(session), [&timer] { timer.cancel(); });
  view::Waiter waiter;
  while (context.view.revision() < wanted) {
    if (context.stopping) co_return fail(errors::NodeStoppingUseAnother{});
    const Mono now = context.clock.now();
    if (now >= until) {
      const Revision has = context.view.revision();
      co_return fail(errors::RevisionNotReached{.revision = has,
                                                .wanted = wanted,
                                                .waited = format_duration(
                                                    std::chrono::ceil<std::chrono::milliseconds>(now - began))},
                     boost::json::serialize(boost::json::object{{"revision", has}, {"retry_after_seconds", 1}}));
    }
    timer.expires_after(until - now);
    if (!waiter.waiting()) context.view.wait_for(waiter, wanted, woken.wake());
    co_await timer.async_wait(asio::as_tuple(asio::deferred));
  }
  co_return Result<>{};
}

}  // namespace

Task<Result<>> await_what_is_acknowledged(Context& context, Mono deadline, GiveUp give_up) {
  if (context.barriers.use_count() > kMaxBarriers) co_return fail(errors::NodeMayBeBehind{});
  const auto ask = [&](consensus::Log::Timeout timeout, consensus::Log::Answer answer) {
    context.group->read_barrier(timeout,
                                [answer = std::move(answer), counted = context.barriers](Result<> done) mutable {
                                  done ? answer(std::string()) : answer(fail(std::move(done).error()));
                                });
  };
  CO_TRYV(co_await await_log(context, deadline, ask, give_up));
  co_return Result<>{};
}

Task<Result<>> await_consistency(Context& context, SessionPtr session, Mono deadline, ReadConsistency wanted) {
  if (wanted.strong) {
    if (auto reached = co_await await_what_is_acknowledged(context, deadline); !reached) {
      co_return fail(std::move(reached).error().with_advice(errors::ReadWithoutStrongConsistency{}));
    }
  }
  if (context.view.revision() >= wanted.min_revision) co_return Result<>{};
  co_return co_await await_revision(context, std::move(session), deadline, wanted.min_revision);
}

Task<Result<>> await_revision_of_client(Context& context, SessionPtr session, Revision revision) {
  if (context.view.revision() >= revision || context.group->alone()) co_return Result<>{};
  if (const consensus::Status log = context.group->status(); !log.stale || log.catching_up) {
    const Mono until = context.clock.now() + (context.group->stale() ? kOnItsWayToStaleNode : kOnItsWay);
    if (co_await await_revision(context, std::move(session), until, revision)) co_return Result<>{};
  }
  if (!context.group->stale() && !context.stopping) co_return Result<>{};
  co_return fail(errors::NodeBehindClient{.wanted = revision, .revision = context.view.revision()});
}

}  // namespace cc::service
