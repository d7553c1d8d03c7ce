// Waits for configs to change.
//
//   Watch watch(services, ctx.session, ctx.instance, watch_keys, std::move(wait_guard));
//   const SteadyTime until = watch.clamp_deadline(deadline);
//   while (watch.arm_if_unchanged(until)) co_await watch.async_wait();
//   // Check error() and is_server_stopping(), then call collect_changes().
//
// No change can be missed, because arm_if_unchanged() checks the view and registers in one step, on the thread that
// also updates the view. A waiting client costs a few hundred bytes here.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/deferred.hpp>

#include "base/result.h"
#include "contract/configs/releases.h"
#include "server/service/context.h"
#include "server/service/instances/instance_tracking.h"

namespace cc::service {

constexpr std::size_t kMaxWatchKeys = 10'000;
constexpr std::chrono::minutes kMaxWatchTimeout{5};

// Checks that the caller may read all `watch_keys`. A prefix that spans applications only needs the permission
// somewhere, since the results are filtered. Also rejects invalid addresses, prefixes that cannot match any, and more
// than kMaxWatchKeys entries.
Result<> authorize_watch(ServiceContext& services, const RequestContext& ctx,
                         std::span<const view::WatchKey> watch_keys);

using WatchTimer = asio::basic_waitable_timer<std::chrono::steady_clock, asio::wait_traits<std::chrono::steady_clock>,
                                              asio::io_context::executor_type>;

// Belongs to the I/O thread of its ServiceContext, which must outlive it.
class Watch {
 public:
  // Watches the releases that `instance` receives. authorize_watch() must have succeeded. Destroying the watch during a
  // wait records that the client aborted `wait_guard`.
  Watch(ServiceContext& services, SessionPtr session, InstanceIdentity instance, std::vector<view::WatchKey> watch_keys,
        InstanceWaitGuard wait_guard);

  // Returns when a wait that starts now must end with "no change": at `requested`, or earlier if
  // InstanceWaitGuard::max_wait_duration() requires it.
  // `started_at` is the start of the wait, and defaults to now.
  SteadyTime clamp_deadline(SteadyTime requested, std::optional<SteadyTime> started_at = {}) const;
  // Returns true if the caller must await async_wait() and then call this again. Returns false when it is time to
  // respond: there is a change, the deadline has passed, the node is stopping, or error() is set. Permissions are
  // rechecked on each call.
  bool arm_if_unchanged(SteadyTime deadline);
  auto async_wait() { return timer_.async_wait(asio::as_tuple(asio::deferred)); }

  // Set if the caller has lost access, or there is not enough memory for the watch keys.
  const std::optional<Error>& error() const { return error_; }
  bool is_server_stopping() const { return services_.stopping; }
  const identity::CallerPtr& caller() const { return caller_; }
  const InstanceIdentity& instance() const { return instance_; }
  InstanceWaitGuard& wait_guard() { return wait_guard_; }

  struct Changes {
    std::vector<ReleasePtr> releases;  // oldest first; changes of one revision are never split
    Revision resume_revision = 0;      // the revision from which the next call continues
  };
  // Returns the oldest `limit` changes (all if 0) after the revisions in the watch keys. Includes only those that the
  // caller may see, passed through redact_for_listing(). The cost depends only on the number of changes.
  Changes collect_changes(std::size_t limit = 0);
  // Returns true if collect_changes() would find a change. The cost does not depend on their number.
  bool has_changes() const;
  // Ignores changes up to `revision` from now on.
  void advance_to(Revision revision);

 private:
  bool register_wait(SteadyTime deadline);
  bool reauthorize();
  bool reserve_memory();  // on failure, sets error_ and returns false
  void release_memory();
  view::ConfigView::ReleaseFilter visibility_filter() const;

  ServiceContext& services_;
  SessionPtr session_;
  identity::CallerPtr caller_;
  const InstanceIdentity instance_;
  std::vector<view::WatchKey> watch_keys_;
  WatchMemoryBudget::Reservation memory_reservation_{services_.watch_memory};  // held while waiting
  view::Waiter waiter_;
  WatchTimer timer_{services_.io.get_executor()};
  SessionListener listener_{*session_, [this] { timer_.cancel(); }};
  std::optional<Error> error_;
  InstanceWaitGuard wait_guard_;
};

// Waits for the next commit, even if it changes no config. Used like Watch, at the same cost.
class RevisionWatch {
 public:
  RevisionWatch(ServiceContext& services, SessionPtr session, Revision after_revision);

  // Like Watch::arm_if_unchanged(). Returns false if this I/O thread has a revision newer than `after_revision`, the
  // deadline has passed, the node is stopping, or the session has ended.
  bool arm_if_unchanged(SteadyTime deadline);
  auto async_wait() { return timer_.async_wait(asio::as_tuple(asio::deferred)); }

  // Returns the latest revision, but at least `after_revision`. Fails if the session has ended.
  Result<contract::WatchRevisionsResponse> make_response() const;

 private:
  ServiceContext& services_;
  SessionPtr session_;
  const Revision after_revision_;
  view::Waiter waiter_;
  WatchTimer timer_{services_.io.get_executor()};
  SessionListener listener_{*session_, [this] { timer_.cancel(); }};
};

}  // namespace cc::service
