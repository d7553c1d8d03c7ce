#include "server/service/cluster/propagation.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include "server/service/context.h"

namespace cc::service {
namespace {

// The log ends each wait itself, unless its thread hangs.
constexpr std::chrono::seconds kPropagationTimeout{5};

// Returns null if `revision` has propagated, or else a request whose timer completes when it does.
std::shared_ptr<PendingLogRequest> get_propagation_waiter(ServiceContext& services, Revision revision) {
  if (revision <= propagated_revision(services)) return nullptr;
  const auto later =
      std::ranges::lower_bound(services.pending_propagations, revision, {}, &PendingPropagation::previous_revision);
  // `later` is never the first element, whose previous_revision is propagated_revision() and so below `revision`.
  PendingPropagation& change = *std::prev(later);
  if (change.pending_request) return change.pending_request;
  change.pending_request = std::make_shared<PendingLogRequest>(services.io, kPropagationTimeout);
  services.log.notify_when_propagated(change.log_index,
                                      [&inbox = *services.log_responses, request = change.pending_request]() mutable {
                                        inbox.post({.request = std::move(request), .response = std::string()});
                                      });
  return change.pending_request;
}

}  // namespace

void record_pending_propagation(ServiceContext& services) {
  propagated_revision(services);  // drops the entries that have propagated
  const consensus::Index index = services.log.delivered_index();
  if (index > services.log.site_propagated_index())
    services.pending_propagations.push_back({.previous_revision = services.view.revision(), .log_index = index});
}

Revision propagated_revision(ServiceContext& services) {
  PropagationQueue& changes = services.pending_propagations;
  if (changes.empty()) return services.view.revision();
  // A wait that has ended counts, too: the log's index goes back when a node returns that is a little behind.
  const auto is_done = [propagated = services.log.site_propagated_index()](const PendingPropagation& change) {
    const auto& wait = change.pending_request;
    return change.log_index <= propagated ||
           (wait && (wait->response || wait->timer.expiry() <= SteadyTime::clock::now()));
  };
  changes.erase(changes.begin(), std::find_if(changes.rbegin(), changes.rend(), is_done).base());
  return changes.empty() ? services.view.revision() : changes.front().previous_revision;
}

bool is_fully_propagated(ServiceContext& services) {
  return propagated_revision(services) == services.view.revision();
}

Task<> await_propagation(ServiceContext& services, Revision revision) {
  if (const auto pending = get_propagation_waiter(services, revision))
    co_await pending->timer.async_wait(asio::as_tuple(asio::deferred));
}

void run_after_propagation(ServiceContext& services, Revision revision, std::function<void()> callback) {
  const auto pending = get_propagation_waiter(services, revision);
  if (!pending) return asio::post(services.io, std::move(callback));
  pending->timer.async_wait([callback = std::move(callback)](const boost::system::error_code&) { callback(); });
}

Task<> await_configs_propagated(ServiceContext& services, std::vector<view::WatchKey> watch_keys) {
  static const InstanceIdentity kAnyInstance{.visibility = InstanceIdentity::Visibility::any};
  const Revision propagated = propagated_revision(services), latest = services.view.revision();
  for (view::WatchKey& watch_key : watch_keys)
    watch_key.after_revision = propagated;
  const auto oldest = services.view.find_oldest_change(watch_keys, {}, kAnyInstance);
  return await_propagation(services, oldest.found || oldest.revision < latest ? latest : propagated);
}

Task<> await_config_propagated(ServiceContext& services, const ConfigAddress& address) {
  return await_configs_propagated(services, {{.address = address.to_string()}});
}

Task<> await_applications_propagated(ServiceContext& services, std::string_view environment,
                                     std::span<const std::string> applications) {
  const auto make_prefix_key = [&](std::string_view application) {
    return view::WatchKey{.address = fmt::format("{}/{}/", environment, application), .is_prefix = true};
  };
  std::vector<view::WatchKey> watch_keys{make_prefix_key(services.user_directory->auth_policy().shared_application)};
  std::ranges::transform(applications, std::back_inserter(watch_keys), make_prefix_key);
  return await_configs_propagated(services, std::move(watch_keys));
}

}  // namespace cc::service
