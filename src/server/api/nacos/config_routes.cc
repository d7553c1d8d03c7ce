#include <memory>
#include <string>
#include <utility>

#include "server/api/authentication.h"
#include "server/api/gray_releases_header.h"
#include "server/api/nacos/configs.h"
#include "server/api/nacos/handler.h"
#include "server/api/nacos/request.h"
#include "server/api/nacos/routes.h"
#include "server/api/shared_response.h"

namespace cc::api::nacos {
namespace {

// With beta=true, a request of version 1 is about the beta release.
Result<bool> is_for_beta(const Exchange& exchange) {
  const std::string beta = exchange.parameters.get("beta");
  if (beta.empty() || beta == "false") return false;
  if (beta == "true" && exchange.version == Version::v1 && exchange.request.method != http::Method::post) return true;
  return fail(Code::invalid_argument,
              "The parameter beta is not supported in this request. Publish a beta release with betaIps; read and stop "
              "it at /nacos/v3/admin/cs/config/beta");
}

Task<Result<http::Response>> get_config(Exchange& exchange) {
  auto& [context, names, request, parameters, version, authorization, call] = exchange;
  CO_TRY(const bool beta, is_for_beta(exchange));
  if (!parameters.get("search").empty()) {
    co_return fail(Code::invalid_argument,
                   "The parameter search is not supported here. Use GET /nacos/v3/admin/cs/config/list");
  }
  if (beta && request.defer()) co_return http::Response();
  if (beta) co_return co_await get_beta(exchange);
  CO_TRY(const ConfigKey key, exchange.key());
  // Applications log in as users.
  call.instance = instance_of_http_client(request, *call.caller);
  CO_TRY(ReleasePtr release, read(context, call, key));
  if (release)
    record_client(context, request, call, *release, kProtocol.name, ReadKind::by_header, parameters.address().names());
  http::Response response;
  if (release && version != Version::v1 && release->content.size() > service::kLargestUnshared) {
    SharedBody body{
        .key = service::AnswerKey(version == Version::v2 ? "nacos v2" : "nacos v3"),
        .maker = call.owner(),
        .work = release->content.size(),
        .make = [&] { return std::string(config_answer(exchange.call, exchange.version, release).bytes()); }};
    body.key.add_source(release.get());
    CO_TRY(response, co_await shared_response(context, request, http::Response::json(200, {}), std::move(body)));
  } else {
    response = config_answer(call, version, std::move(release));
  }
  mark_stale(context, response);
  // The client listens with the MD5 of this text. A node that lacks it would return the client to the older one.
  if (!service::is_all_settled(context)) co_await service::await_settled_config(context, key);
  co_return response;
}

Task<http::Response> refuse_discovery(http::Request&) {
  return ready(http::Response::text(501, std::string(kNotServed)));
}

}  // namespace

Task<Result<http::Response>> post_config(Exchange& exchange) {
  const Parameters& parameters = exchange.parameters;
  CO_TRYV(is_for_beta(exchange));
  CO_TRY(const ConfigKey key, exchange.key());
  const std::string expected = parameters.header_or_parameter("casMd5");
  const auto published = co_await publish(exchange.context, exchange.call, key,
                                          {.data_id = parameters.get("dataId"),
                                           .content = parameters.get("content"),
                                           .type = parameters.get("type"),
                                           .expected = expected,
                                           .description = parameters.get("desc"),
                                           .beta_addresses = parameters.header_or_parameter("betaIps"),
                                           .encrypted_data_key = parameters.get("encryptedDataKey")});
  if (published) {
    http::Response response = done_answer(exchange.version);
    name_gray_releases(response, *published);
    co_return response;
  }
  if (exchange.version == Version::v1 && published.error().code == Code::conflict && !expected.empty())
    co_return http::Response::text(500, "false");
  co_return fail(published.error());
}

Task<Result<http::Response>> delete_config(Exchange& exchange) {
  CO_TRY(const bool beta, is_for_beta(exchange));
  if (beta) co_return co_await delete_beta(exchange);
  CO_TRY(const ConfigKey key, exchange.key());
  CO_TRYV(co_await remove(exchange.context, exchange.call, key));
  co_return done_answer(exchange.version);
}

void add_config_routes(http::Router& router, const RouteContextPtr& shared) {
  using http::Method;
  for (const auto& [path, version] :
       {std::pair("/nacos/v1/cs/configs", Version::v1), std::pair("/nacos/v2/cs/config", Version::v2)}) {
    router.add(Method::get, path, handler_of(shared, get_config, version), http::Cost::bounded);
    router.add(Method::post, path, change_handler_of(shared, post_config, version), http::Cost::bounded);
    router.add(Method::delete_, path, change_handler_of(shared, delete_config, version));
  }
  router.add(Method::get, "/nacos/v3/client/cs/config", handler_of(shared, get_config, Version::v3),
             http::Cost::bounded);
}

void add_routes(http::Router& router, service::Context& context, const NameMappingPtr& names) {
  const auto shared = std::make_shared<RouteContext>(context, names);
  add_config_routes(router, shared);
  add_listener_route(router, shared);
  add_login_routes(router, context);
  for (const char* discovery : {"/nacos/v1/ns/{what...}", "/nacos/v2/ns/{what...}", "/nacos/v3/client/ns/{what...}"}) {
    for (const auto method : {http::Method::get, http::Method::post, http::Method::put, http::Method::delete_})
      router.add(method, discovery, refuse_discovery);
  }
  add_health_routes(router, context);
  add_admin_routes(router, shared);
}

constexpr Protocol kProtocol{
    .name = "nacos",
    .add_routes =
        [](http::Router& router, service::Context& context, const ProtocolOptions&) {
          add_routes(router, context, std::make_shared<const NameMapping>(context));
        },
    .has_own_credential = is_nacos_path,
    .credential = [](service::Context& context, const http::Request& request) -> std::optional<std::string> {
      // Clients of Nacos 1 send the token after the content. Until it arrives, the request counts for the last user who
      // logged in from that address.
      std::string authorization = authorization_in_head(request);
      if (authorization.empty() && context.lockout.is_known_network(request.remote_address)) return std::nullopt;
      return authorization;
    }};

}  // namespace cc::api::nacos
