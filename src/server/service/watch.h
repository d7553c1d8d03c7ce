// Waits for changes of configs.
//
//   Watch watch(context, call.session, call.instance, interests, std::move(instance_wait));
//   const Mono until = watch.clamp_deadline(deadline);
//   while (watch.prepare_wait(until)) co_await watch.async_wait();
//   // watch.error()? watch.stopping()? else watch.collect_changes()
//
// prepare_wait() checks the view and registers for changes in one step on the I/O thread, so that no change is missed.
// A waiting client costs some hundred bytes here.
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

// Checks the permission to read all of them. A prefix within one application requires it; with a shorter prefix the
// client gets the configs that it may read. Also refuses invalid keys, prefixes that no key can have, and more than
// kMaxWatchKeys.
Result<> authorize_watch(ServiceContext& services, const RequestContext& ctx,
                         std::span<const view::WatchKey> watch_keys);

using WatchTimer = asio::basic_waitable_timer<std::chrono::steady_clock, asio::wait_traits<std::chrono::steady_clock>,
                                              asio::io_context::executor_type>;

class Watch {
 public:
  // requires: authorize_watch() succeeded.
  // Reports changes of the releases that `instance` gets. If it is destroyed while it must wait, the client has broken
  // `instance_wait` off.
  Watch(ServiceContext& services, SessionPtr session, InstanceIdentity instance, std::vector<view::WatchKey> watch_keys,
        InstanceWait instance_wait);
  ~Watch();
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  // When a wait that begins now must end with "no change": at `requested`, or earlier for InstanceWait::longest().
  SteadyTime clamp_deadline(SteadyTime requested) const;
  // False if there is a response to send: a change, a timeout, the node stops, the caller may no longer watch, or there
  // is no memory for a long list of keys.
  // Otherwise the caller must await async_wait() and call this again.
  bool prepare_wait(SteadyTime deadline);
  auto async_wait() { return timer_.async_wait(asio::as_tuple(asio::deferred)); }

  const std::optional<Error>& error() const { return error_; }
  bool is_stopping() const { return services_.stopping; }
  const identity::CallerPtr& caller() const { return caller_; }
  const InstanceIdentity& instance() const { return instance_; }
  InstanceWait& instance_wait() { return instance_wait_; }

  struct Changes {
    std::vector<ReleasePtr> releases;  // oldest first; changes of one revision are never split
    Revision revision = 0;             // the revision from which the next call continues
  };
  // The oldest `limit` (0: all) changes after the revisions of the interests. Contains only changes that the caller may
  // see, as redact_for_listing(). The cost depends on the number of changes only.
  Changes collect_changes(std::size_t limit = 0);
  // Whether collect_changes() would return one. Its cost does not depend on their number.
  bool has_changes() const;
  // Ignores changes up to `revision` from now on.
  void advance_to(Revision revision);

 private:
  bool register_wait(SteadyTime deadline);
  bool reauthorize();
  bool reserve_memory();  // false: refused
  void release_memory();
  view::ConfigView::ReleaseFilter visibility_filter() const;

  ServiceContext& services_;
  SessionPtr session_;
  identity::CallerPtr caller_;
  const InstanceIdentity instance_;
  std::vector<view::WatchKey> watch_keys_;
  WatchMemoryBudget::Reservation memory_reservation_{services_.watch_memory};  // while it waits
  view::Waiter waiter_;
  WatchTimer timer_;
  std::function<void()> wake_;
  std::optional<Error> error_;
  InstanceWait instance_wait_;
};

// Waits for the next commit, even if it changes no config. Used like Watch, at the same cost.
class RevisionWatch {
 public:
  RevisionWatch(ServiceContext& services, SessionPtr session, Revision after_revision);
  ~RevisionWatch();
  RevisionWatch(const RevisionWatch&) = delete;
  RevisionWatch& operator=(const RevisionWatch&) = delete;

  // False if this I/O thread has a revision newer than `after_revision`, after a timeout, if the node stops, or if the
  // session has ended.
  bool prepare_wait(SteadyTime deadline);
  auto async_wait() { return timer_.async_wait(asio::as_tuple(asio::deferred)); }

  // The latest revision, or `after_revision` if there is no newer one. An error if the session has ended.
  Result<contract::WatchRevisionsResponse> make_response() const;

 private:
  ServiceContext& services_;
  SessionPtr session_;
  const Revision after_revision_;
  view::Waiter waiter_;
  WatchTimer timer_;
  std::function<void()> wake_;
};

}  // namespace cc::service
