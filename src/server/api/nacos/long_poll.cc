// Long polls: the client sends the MD5 of each of its texts, and the response lists those that are outdated.
#include <algorithm>
#include <any>
#include <string>
#include <utility>
#include <vector>

#include "server/api/authentication.h"
#include "server/api/nacos/configs.h"
#include "server/api/nacos/handler.h"
#include "server/api/nacos/request.h"
#include "server/api/nacos/responses.h"
#include "server/api/nacos/routes.h"
#include "server/service/authorization.h"
#include "server/service/watch.h"

namespace cc::api::nacos {
namespace {

// At a stale node the client polls again soon, perhaps at another one.
constexpr std::chrono::seconds kMaxStalePoll{2};

struct Poll {
  service::SessionPtr session;
  InstanceIdentity instance;
  std::vector<ListeningConfig> listened;
  std::vector<view::WatchKey> watch_keys;  // one for each config
  std::optional<std::chrono::milliseconds> wait;
  // The mappings that resolved `watch_keys`. If they change, the poll returns empty and the client polls again
  // immediately.
  std::shared_ptr<const NameMappings> mappings;
  std::any* secret_access = nullptr;  // of the request
  service::InstanceWaitGuard instance_wait{};
};

// Configs that the caller may not read are skipped: the others of the same poll still work. permission_denied when none
// is left.
Result<Poll> prepare_poll(service::ServiceContext& services, http::Request& request, std::string_view authorization,
                          std::string_view listened) {
  TRY(service::RequestContext ctx, authenticate(services, request, authorization));
  Poll poll{.session = ctx.session,
            .instance = identify_http_instance(request, *ctx.caller),
            .wait = parse_poll_timeout(request),
            .mappings = services.mappings,
            .secret_access = ctx.secret_accesses};
  TRY(std::vector<ListeningConfig> configs, parse_listening_configs(listened));
  Result<> status;
  service::Requester requester = make_requester(request, *ctx.caller, kProtocol.name, poll.instance);
  const auto kind = poll.wait ? service::PollRequest::Kind::long_poll : service::PollRequest::Kind::immediate;
  for (ListeningConfig& config : configs) {
    const auto address = resolve_config_id(services, config.config_id);
    if (!address || !ctx.caller->has_permission(Permission::read, address->environment, address->application)) {
      // Only the first denial in a request is audited.
      if (status || (address && status.error().code == Code::invalid_argument))
        status = address ? service::authorize(services, ctx, Permission::read, AuditAction::config_watch, *address)
                         : fail(address.error());
      continue;
    }
    poll.watch_keys.push_back(
        {.address = address->to_string(), .is_prefix = false, .after_revision = services.view.revision()});
    if (const auto md5 = find_content_md5(services, ctx, *address, poll.instance)) {
      requester.requested_names = config.config_id.to_requested_names();
      poll.instance_wait.track(services, requester, poll.watch_keys.back().address,
                               {.kind = kind, .known_revision = infer_client_revision(services, *md5, config.md5)});
    }
    poll.listened.push_back(std::move(config));
  }
  if (poll.listened.empty()) return fail(std::move(status).error());
  return poll;
}

bool has_changed(const service::ServiceContext& services, const view::WatchKey& since,
                 const InstanceIdentity& instance) {
  const view::PackedRelease* const release = services.view.find_packed(since.address);
  return release != nullptr && view::effective_revision(*release, instance) > since.after_revision;
}

// The lines of the configs whose text differs from the client's; later changes end the wait. If the node may be behind,
// `is_up_to_date` is false, and only configs that have changed during the poll, or that the client does not have at
// all, are reported: the client must not return to an older text.
std::string collect_changes(const service::ServiceContext& services, const identity::CallerPtr& caller, Poll& poll,
                            bool is_up_to_date) {
  service::RequestContext ctx;
  ctx.caller = caller;
  ctx.secret_accesses = poll.secret_access;
  std::string lines;
  for (std::size_t i = 0; i < poll.listened.size(); ++i) {
    const ListeningConfig& config = poll.listened[i];
    const auto md5 = find_content_md5(
        services, ctx, ConfigAddress::from_parts(split_config_address(poll.watch_keys[i].address)), poll.instance);
    const bool differs = md5 && *md5 != config.md5;
    if (differs && (is_up_to_date || config.md5.empty() || has_changed(services, poll.watch_keys[i], poll.instance)))
      lines += encode_changed_config(config);
    poll.watch_keys[i].after_revision = services.view.revision();
  }
  return lines;
}

http::Response changes_response(std::string lines) {
  if (!lines.empty()) lines += '\n';
  return http::Response::text(200, std::move(lines));
}

// The frame of this coroutine is the memory cost of a waiting client.
Task<http::Response> wait_for_changes(service::ServiceContext& services, Poll poll, SteadyTime deadline,
                                      bool is_up_to_date) {
  service::Watch watch(services, poll.session, poll.instance, poll.watch_keys, std::move(poll.instance_wait));
  deadline = watch.clamp_deadline(deadline);
  for (;; watch.advance_to(services.view.revision())) {
    while (watch.arm_if_unchanged(poll.mappings == services.mappings ? deadline : SteadyTime::min()))
      co_await watch.async_wait();
    if (poll.mappings != services.mappings) co_return changes_response({});
    if (watch.error()) co_return error_response(ApiVersion::v1, *watch.error());
    std::string lines = collect_changes(services, watch.caller(), poll, is_up_to_date);
    if (lines.empty() && !watch.is_server_stopping() && services.clock.now() < deadline) continue;
    if (!service::is_fully_propagated(services))
      co_await service::await_propagation(services, services.view.revision());
    co_return changes_response(std::move(lines));
  }
}

Task<http::Response> listen(service::ServiceContext& services, http::Request& request, std::string_view authorization,
                            std::string_view listened) {
  auto poll = prepare_poll(services, request, authorization, listened);
  if (!poll) return make_ready_task(error_response(ApiVersion::v1, poll.error()));
  const auto& caller = poll->session->resolve_caller(services.user_directory, services.clock.wall_time());
  if (!caller) return make_ready_task(error_response(ApiVersion::v1, caller.error()));
  const bool is_up_to_date = !services.raft_cluster->is_local_node_stale();
  std::string lines = collect_changes(services, *caller, *poll, is_up_to_date);
  if (!lines.empty()) return respond_after_propagation(services, changes_response(std::move(lines)));
  if (!poll->wait) return make_ready_task(changes_response({}));
  const std::chrono::milliseconds max_wait = is_up_to_date ? service::kMaxWatchTimeout : kMaxStalePoll;
  const SteadyTime deadline = request.start_long_poll(services.clock.now() + std::min(*poll->wait, max_wait));
  return wait_for_changes(services, *std::move(poll), deadline, is_up_to_date);
}

Task<http::Response> log_in_and_listen(RouteContext& route_context, http::Request& request, Credential credential,
                                       std::string listened) {
  const auto authorization = co_await route_context.login_cache.log_in(
      make_unauthenticated_context(route_context.services, request), std::move(credential));
  if (!authorization) co_return error_response(ApiVersion::v1, authorization.error());
  // The text of the list is freed before the wait.
  Task<http::Response> response =
      listen(route_context.services, request, *authorization, std::string(std::move(listened)));
  co_return co_await std::move(response);
}

Task<http::Response> handle_poll(RouteContext& route_context, http::Request& request) {
  const RequestParameters parameters(request);
  if (const auto valid = parameters.validate(); !valid)
    return make_ready_task(error_response(ApiVersion::v1, valid.error()));
  Credential credential = parameters.credential();
  std::string listened = parameters.get("Listening-Configs");
  if (credential.needs_login())
    return log_in_and_listen(route_context, request, std::move(credential), std::move(listened));
  return listen(route_context.services, request, credential.authorization, listened);
}

}  // namespace

void add_listener_route(http::Router& router, const RouteContextPtr& route_context) {
  router.add(
      http::Method::post, "/nacos/v1/cs/configs/listener",
      [route_context](http::Request& request) { return handle_poll(*route_context, request); },
      http::HandlerCost::bounded);
}

}  // namespace cc::api::nacos
