// Long polls for changes of namespaces. The notification ID of a namespace is the revision of its latest release or
// deletion.
#include <algorithm>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "server/api/apollo/authentication.h"
#include "server/api/apollo/namespace.h"
#include "server/api/apollo/request.h"
#include "server/api/apollo/routes.h"
#include "server/api/authentication.h"
#include "server/api/spring_responses.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/watch.h"

namespace cc::api::apollo {
namespace {

namespace json = boost::json;

// Clients time out after 70 to 90 s. When an application starts to use another namespace during a poll, apollo-client
// only sends it with the next poll, so this is shorter than Apollo's own 60 s.
constexpr std::chrono::seconds kMaxPollTimeout{30};
// After an error clients pause for up to 120 s; a client that polls too often gets "no changes" after this time
// instead.
constexpr std::chrono::seconds kThrottleDelay{2};
// apollo-client retries a read for about two seconds and then not for five minutes, while it keeps polling. So a client
// that has not read a change from this node is notified again after this delay, and then at the end of each poll. If it
// read the change from another node, that costs it one conditional read.
constexpr std::chrono::seconds kRenotifyDelay{5};

Revision latest_revision(const NamespaceLocation& location, const InstanceIdentity& instance) {
  Revision latest = 0;
  for (const view::PackedRelease* const release : location.releases) {
    if (release != nullptr) latest = std::max(latest, view::effective_revision(*release, instance));
  }
  return latest;
}

// Captures: the environment, and the application if it is spelled otherwise than in appId. That is decided once, when
// the permissions are checked.
NamespaceSearchScope poll_scope(const http::Request& request) {
  return make_search_scope(
      request.path_params.at(0),
      request.path_params.size() > 1 ? request.path_params[1] : request.query_param("appId").value_or(""),
      request.query_param("cluster").value_or(""), request.query_param("dataCenter").value_or(""));
}

// A notification ID that is newer than all nodes comes from another server, or from before a restore.
Revision last_seen_revision(const WatchedNamespace& entry, Revision latest) {
  return entry.notification_id > latest ? 0 : entry.notification_id;
}

// The changes that are newer than the client's IDs; nullopt when there are none. A deletion is not reported to a client
// without an ID: some clients treat the 404 that follows as a server failure. `renotify`: also those that it has
// been told of.
std::optional<http::Response> build_notifications(const service::ServiceContext& services, const http::Request& request,
                                                  bool include_shared, const InstanceIdentity& instance,
                                                  bool renotify) {
  json::array notifications;
  const auto watched = parse_watched_namespaces(request);
  if (!watched) return std::nullopt;
  const NamespaceSearchScope scope = poll_scope(request);
  for (const WatchedNamespace& entry : *watched) {
    const Revision seen = last_seen_revision(entry, services.view.revision());
    Revision latest = 0;
    bool exists = false;
    json::object details;
    for (const NamespaceLocation& location :
         find_all_namespace_locations(services, scope, entry.name, include_shared, instance)) {
      const Revision revision = latest_revision(location, instance);
      if (revision == 0) continue;
      latest = std::max(latest, revision);
      exists = exists || location.first_existing(instance) != nullptr;
      const ConfigAddressParts parts = split_config_address(location.address_prefix);
      details[fmt::format("{}+{}+{}", parts.application, parts.cluster, entry.name.name)] = revision;
    }
    if ((latest <= seen && !(renotify && exists)) || (seen == 0 && !exists)) continue;
    // The release may be newer than what the client has read. With an older ID its next poll is answered, too.
    const Revision id = entry.client_ignores_first_response && latest > 1 ? latest - 1 : std::max(latest, seen);
    notifications.push_back({{"namespaceName", entry.name.name},
                             {"notificationId", id},
                             {"messages", json::object{{"details", std::move(details)}}}});
  }
  if (notifications.empty()) return std::nullopt;
  const bool is_single = !request.route_pattern.ends_with("/v2");
  return http::Response::json(
      200, json::serialize(is_single ? notifications.front() : json::value(std::move(notifications))));
}

struct Poll {
  service::SessionPtr session;
  InstanceIdentity instance;
  std::vector<view::WatchKey> watch_keys;
  bool include_shared = false;
  Revision latest_id = 0;  // of the client
  service::InstanceWaitGuard instance_wait{};
  bool is_java = false;
  SteadyTime deadline{};
};

struct PolledConfig {
  std::string address;
  Revision after = 0;
  bool is_prefix = false;  // The client would read a new config with this prefix.
};

// A client is an instance of the configs that it gets, and of new ones that would take their place.
void record_poll(service::ServiceContext& services, const http::Request& request, const identity::Caller& caller,
                 const std::vector<PolledConfig>& configs, Poll& poll) {
  const service::Requester requester = make_requester(request, caller, kProtocol.name, poll.instance);
  // The clients without an address in their polls take an ID only after they have read.
  const bool is_notification = poll.instance.visibility != InstanceIdentity::Visibility::any;
  for (const PolledConfig& entry : configs) {
    if (entry.is_prefix) {
      poll.instance_wait.track_prefix(services, requester, entry.address);
    } else {
      poll.instance_wait.track(services, requester, entry.address,
                               {.known_revision = entry.after, .is_revision_from_notification = is_notification});
    }
  }
  poll.is_java = is_java_client(request);
}

Result<Poll> prepare_poll(service::ServiceContext& services, http::Request& request, NamespaceSearchScope scope,
                          Result<service::SessionPtr> session) {
  Poll poll;
  TRY(poll.session, std::move(session));
  if (request.path_params.size() > 1 &&
      !can_read_application(services, poll.session, scope.environment, scope.application)) {
    request.path_params.pop_back();
    scope = poll_scope(request);
  }
  TRY(const std::vector<WatchedNamespace> watched, parse_watched_namespaces(request));
  if (scope.application.empty()) return fail(Code::invalid_argument, "appId is missing");
  TRY(const service::RequestContext ctx,
      authorize_client(services, request, poll.session, scope.environment, scope.application));
  poll.instance = identify_polling_instance(request, ctx.instance);
  poll.include_shared = can_read_shared_application(services, *ctx.caller, scope.environment);
  const Revision latest = services.view.revision();
  std::vector<PolledConfig> configs;
  for (const WatchedNamespace& entry : watched) {
    poll.latest_id = std::max(poll.latest_id, entry.notification_id);
    std::vector<NamespaceLocation> locations =
        find_all_namespace_locations(services, scope, entry.name, poll.include_shared, ctx.instance);
    auto tracked = select_served_releases(locations, entry.name, ctx.instance);
    // A client remains an instance of a config that a change in progress takes from it.
    for (const view::PackedRelease* const release :
         select_served_releases(locations, entry.name, view::kBaselineInstance))
      if (view::is_deleted_for(*release, ctx.instance)) tracked.push_back(release);
    for (const view::PackedRelease* const release : tracked)
      configs.push_back({.address = std::string(release->address()), .after = entry.notification_id});
    FutureSources future = list_future_sources(locations, entry.name, ctx.instance);
    for (std::string& address : future.addresses)
      configs.push_back({.address = std::move(address)});
    for (std::string& prefix : future.prefixes)
      configs.push_back({.address = std::move(prefix), .is_prefix = true});
    for (NamespaceLocation& location : locations) {
      if (!entry.name.is_text) location.address_prefix += '.';
      poll.watch_keys.push_back({.address = std::move(location.address_prefix),
                                 .is_prefix = !entry.name.is_text,
                                 .after_revision = last_seen_revision(entry, latest)});
    }
  }
  TRYV(service::authorize_watch(services, ctx, poll.watch_keys));
  record_poll(services, request, *ctx.caller, configs, poll);
  return poll;
}

// Since when the client may have missed a read; nothing if it has not.
std::optional<Timestamp> unread_since(const service::ServiceContext& services, service::Watch& watch, bool is_java) {
  if (watch.instance().visibility == InstanceIdentity::Visibility::any) return std::nullopt;
  const std::optional<Timestamp> since = watch.wait_guard().notification_unread_since(is_java);
  return since && services.clock.wall_time() - *since < service::kApolloRenotifyWindow ? since : std::nullopt;
}

[[gnu::noinline]] SteadyTime first_wake_time(const service::ServiceContext& services, service::Watch& watch,
                                             bool is_java, SteadyTime deadline) {
  const std::optional<Timestamp> since = unread_since(services, watch, is_java);
  const auto remaining = since.value_or(Timestamp{}) + kRenotifyDelay - services.clock.wall_time();
  return remaining.count() > 0 ? std::min<SteadyTime>(deadline, services.clock.now() + remaining) : deadline;
}

// nullopt when the client must keep waiting. Not inlined, because its variables would then be part of the coroutine's
// frame. `wake`: the end of the wait so far, which it moves to `deadline` when it has passed.
[[gnu::noinline]] std::optional<Task<http::Response>> try_respond(service::ServiceContext& services,
                                                                  const http::Request& request, service::Watch& watch,
                                                                  bool include_shared, bool is_java, SteadyTime& wake,
                                                                  SteadyTime deadline) {
  if (watch.error()) return make_ready_task(spring_error_response(services, *watch.error(), request));
  if (watch.is_server_stopping()) return make_ready_task(http::Response(304));
  const bool is_due = services.clock.now() >= wake;
  const bool renotify = is_due && unread_since(services, watch, is_java);
  if (auto notifications = build_notifications(services, request, include_shared, watch.instance(), renotify))
    return respond_after_propagation(services, *std::move(notifications));
  if (is_due && std::exchange(wake, deadline) != deadline) return std::nullopt;
  // The time is up, or the change was to another config whose name has the same prefix.
  const auto changes = watch.collect_changes(1);
  if (changes.releases.empty()) return make_ready_task(http::Response(304));
  watch.advance_to(changes.resume_revision);
  return std::nullopt;
}

// The frame of this coroutine is the memory cost of a waiting client.
Task<http::Response> wait_for_notifications(service::ServiceContext& services, http::Request& request, Poll poll) {
  service::Watch watch(services, std::move(poll.session), std::move(poll.instance), std::move(poll.watch_keys),
                       std::move(poll.instance_wait));
  const SteadyTime deadline = watch.clamp_deadline(poll.deadline);
  for (SteadyTime wake = first_wake_time(services, watch, poll.is_java, deadline);;) {
    while (watch.arm_if_unchanged(wake))
      co_await watch.async_wait();
    if (auto response = try_respond(services, request, watch, poll.include_shared, poll.is_java, wake, deadline))
      co_return co_await *std::move(response);
  }
}

Task<http::Response> throttle(service::ServiceContext& services) {
  asio::steady_timer timer(services.io, kThrottleDelay);
  co_await timer.async_wait(asio::as_tuple(asio::deferred));
  co_return http::Response(304);
}

// The client has an ID from a node that is ahead of this one, or from another server.
Task<http::Response> catch_up_and_wait(service::ServiceContext& services, http::Request& request, Poll poll) {
  if (!co_await service::await_client_revision(services, poll.session, poll.latest_id))
    co_return co_await throttle(services);
  co_return co_await wait_for_notifications(services, request, std::move(poll));
}

Task<http::Response> start_poll(service::ServiceContext& services, http::Request& request, Result<Poll> poll) {
  if (!poll && poll.error().code != Code::exhausted)
    return make_ready_task(spring_error_response(services, poll.error(), request));
  const SteadyTime deadline = request.start_long_poll(services.clock.now() + kMaxPollTimeout);
  if (!poll) return throttle(services);
  poll->deadline = deadline;
  if (poll->latest_id > services.view.revision()) return catch_up_and_wait(services, request, *std::move(poll));
  return wait_for_notifications(services, request, *std::move(poll));
}

Task<http::Response> search_signer_and_poll(service::ServiceContext& services, http::Request& request) {
  const NamespaceSearchScope scope = poll_scope(request);
  auto session = co_await authenticate_with_all_keys(services, request, scope.environment, scope.application);
  co_return co_await start_poll(services, request, prepare_poll(services, request, scope, std::move(session)));
}

Task<http::Response> poll_notifications(service::ServiceContext& services, http::Request& request) {
  NamespaceSearchScope scope = poll_scope(request);
  if (std::string respelled = find_application_ignoring_case(services, scope.environment, scope.application);
      !respelled.empty())
    scope.application = request.path_params.emplace_back(std::move(respelled));
  auto session = try_authenticate_with_likely_keys(services, request, scope.environment, scope.application);
  if (!session) return search_signer_and_poll(services, request);
  return start_poll(services, request, prepare_poll(services, request, std::move(scope), *std::move(session)));
}

}  // namespace

void add_notification_routes(http::Router& router, service::ServiceContext& services, const RoutePrefix& prefix) {
  for (const char* path : {"/notifications/v2", "/notifications", "/incremental/notifications/v2"})
    prefix.add_route(router, path,
                     [&services](http::Request& request) { return poll_notifications(services, request); });
}

}  // namespace cc::api::apollo
