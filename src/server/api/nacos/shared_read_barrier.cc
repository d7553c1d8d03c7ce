#include "server/api/nacos/shared_read_barrier.h"

#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "server/service/cluster/read_consistency.h"

namespace cc::api::nacos {
namespace {

// After a failed query to the leader, clients do not wait for another one for this time.
constexpr std::chrono::seconds kBetweenFailures{1};

}  // namespace

Task<bool> SharedReadBarrier::await_all(service::SessionPtr session, Mono since) {
  const Mono until = context_.clock.now() + service::kLongestBarrier;
  while (!has_all(since)) {
    const Mono now = context_.clock.now();
    if (now >= until || (failed_ != Mono{} && now - failed_ < kBetweenFailures)) co_return false;
    if (is_asking_) {
      co_await ended_.async_wait(asio::as_tuple(asio::deferred));
      continue;
    }
    // Ends the query also if this client disconnects: another client then sends a new one.
    struct Asking {
      explicit Asking(SharedReadBarrier& of) : all(of) { all.is_asking_ = true; }
      Asking(const Asking&) = delete;
      Asking& operator=(const Asking&) = delete;
      ~Asking() {
        all.is_asking_ = false;
        all.ended_.cancel();
      }
      SharedReadBarrier& all;
    };
    const Asking asking(*this);
    const auto answered = co_await service::await_consistency(context_, session, until, {.strong = true});
    if (answered) {
      reached_ = now;
    } else if (context_.clock.now() >= until) {
      failed_ = context_.clock.now();
    } else {
      co_return false;
    }
  }
  co_return true;
}

}  // namespace cc::api::nacos
