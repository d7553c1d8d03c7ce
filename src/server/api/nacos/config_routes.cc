#include <memory>
#include <string>
#include <utility>

#include "server/api/authentication.h"
#include "server/api/cached_response.h"
#include "server/api/gray_releases_header.h"
#include "server/api/nacos/configs.h"
#include "server/api/nacos/handler.h"
#include "server/api/nacos/request.h"
#include "server/api/nacos/routes.h"

namespace cc::api::nacos {
namespace {

// With beta=true, a request of version 1 is about the beta release.
Result<bool> is_beta_request(const HttpExchange& exchange) {
  const std::string beta = exchange.parameters.get("beta");
  if (beta.empty() || beta == "false") return false;
  if (beta == "true" && exchange.version == ApiVersion::v1 && exchange.request.method != http::Method::post)
    return true;
  return fail(Code::invalid_argument,
              "The parameter beta is not supported in this request. Publish a beta release with betaIps; read and stop "
              "it at /nacos/v3/admin/cs/config/beta");
}

Task<Result<http::Response>> get_config(HttpExchange& exchange) {
  auto& [services, request, parameters, version, ctx] = exchange;
  CO_TRY(const bool beta, is_beta_request(exchange));
  if (!parameters.get("search").empty()) {
    co_return fail(Code::invalid_argument,
                   "The parameter search is not supported here. Use GET /nacos/v3/admin/cs/config/list");
  }
  if (beta && request.try_defer_to_background()) co_return http::Response();
  if (beta) co_return co_await handle_get_beta(exchange);
  CO_TRY(const ConfigAddress address, exchange.config_address());
  // Applications log in as users.
  ctx.instance = identify_http_instance(request, *ctx.caller);
  CO_TRY(ReleasePtr release, read_nacos_config(services, ctx, address));
  if (release)
    record_instance_read(services, request, ctx, *release, kProtocol.name, parameters.config_id().to_requested_names());
  http::Response response;
  if (release && version != ApiVersion::v1 && is_worth_caching(request, release->content.size())) {
    CachedBodySpec body{
        .cache_key = service::ResponseCacheKey(version == ApiVersion::v2 ? "nacos v2" : "nacos v3"),
        .quota_owner = ctx.quota_owner(),
        .estimated_bytes = release->content.size(),
        .build_body = [&] { return std::string(config_response(exchange.ctx, exchange.version, release).body()); }};
    body.cache_key.add_release(release.get());
    CO_TRY(response, co_await make_cached_response(services, request, http::Response::json(200, {}), std::move(body)));
  } else {
    response = config_response(ctx, version, std::move(release));
  }
  mark_response_if_stale(services, response);
  // The client listens with the MD5 of this text. A node that lacks it would return the client to the older one.
  if (!service::is_fully_propagated(services)) co_await service::await_config_propagated(services, address);
  co_return response;
}

Task<http::Response> reject_discovery(http::Request&) {
  return make_ready_task(http::Response::text(501, std::string(kDiscoveryUnsupportedMessage)));
}

void add_routes(http::Router& router, service::ServiceContext& services, const ProtocolOptions&) {
  using http::Method;
  const auto route_context = std::make_shared<RouteContext>(services);
  for (const auto& [path, version] :
       {std::pair("/nacos/v1/cs/configs", ApiVersion::v1), std::pair("/nacos/v2/cs/config", ApiVersion::v2)}) {
    router.add(Method::get, path, make_handler(route_context, get_config, version), http::HandlerCost::bounded);
    router.add(Method::post, path, make_write_handler(route_context, handle_post_config, version),
               http::HandlerCost::bounded_write);
    router.add(Method::delete_, path, make_write_handler(route_context, handle_delete_config, version));
  }
  router.add(Method::get, "/nacos/v3/client/cs/config", make_handler(route_context, get_config, ApiVersion::v3),
             http::HandlerCost::bounded);
  add_listener_route(router, route_context);
  add_report_route(router, route_context);
  add_login_routes(router, services);
  for (const char* discovery : {"/nacos/v1/ns/{what...}", "/nacos/v2/ns/{what...}", "/nacos/v3/client/ns/{what...}"}) {
    for (const auto method : {Method::get, Method::post, Method::put, Method::delete_})
      router.add(method, discovery, reject_discovery);
  }
  add_health_routes(router, services);
  add_admin_routes(router, route_context);
}

}  // namespace

Task<Result<http::Response>> handle_post_config(HttpExchange& exchange) {
  const RequestParameters& parameters = exchange.parameters;
  CO_TRYV(is_beta_request(exchange));
  CO_TRY(const ConfigAddress address, exchange.config_address());
  const std::string expected = parameters.header_or_parameter("casMd5");
  const auto published = co_await publish_config(exchange.services, exchange.ctx, address,
                                                 {.data_id = parameters.get("dataId"),
                                                  .content = parameters.get("content"),
                                                  .content_type = parameters.get("type"),
                                                  .expected_md5 = expected,
                                                  .description = parameters.get("desc"),
                                                  .beta_ips = parameters.header_or_parameter("betaIps"),
                                                  .encrypted_data_key = parameters.get("encryptedDataKey")});
  if (published) {
    http::Response response = success_response(exchange.version);
    add_gray_releases_header(response, *published);
    co_return response;
  }
  if (exchange.version == ApiVersion::v1 && published.error().code == Code::conflict && !expected.empty())
    co_return http::Response::text(500, "false");
  co_return fail(published.error());
}

Task<Result<http::Response>> handle_delete_config(HttpExchange& exchange) {
  CO_TRY(const bool beta, is_beta_request(exchange));
  if (beta) co_return co_await handle_delete_beta(exchange);
  CO_TRY(const ConfigAddress address, exchange.config_address());
  CO_TRYV(co_await remove_config(exchange.services, exchange.ctx, address));
  co_return success_response(exchange.version);
}

constexpr Protocol kProtocol{
    .name = "nacos",
    .add_routes = add_routes,
    .uses_custom_auth = is_nacos_path,
    .extract_credential = [](service::ServiceContext& services,
                             const http::Request& request) -> std::optional<std::string> {
      // Clients of Nacos 1 send the token after the content. Until it arrives, the request
      // counts for the last user who logged in from that address.
      std::string authorization = peek_authorization(request);
      if (authorization.empty() && services.lockout.has_previous_login_from_network(request.remote_address))
        return std::nullopt;
      return authorization;
    }};

}  // namespace cc::api::nacos
