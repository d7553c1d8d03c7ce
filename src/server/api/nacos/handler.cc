#include "server/api/nacos/handler.h"

#include <optional>
#include <utility>

#include "server/api/authentication.h"
#include "server/api/forwarding.h"
#include "server/api/nacos/configs.h"

namespace cc::api::nacos {
namespace {

Task<Result<http::Response>> authenticate_and_dispatch(RouteContext& route_context, RouteHandler handler,
                                                       ApiVersion version, http::Request& request) {
  service::ServiceContext& services = route_context.services;
  const RequestParameters parameters(request);
  CO_TRYV(parameters.validate());
  Credential credential = parameters.credential();
  std::string authorization = std::move(credential.authorization);
  std::optional<service::FreshnessProof> current;
  if (!is_read_request(request)) {
    CO_TRY(current, co_await service::ensure_fresh_state(
                        services, {.authorization_header = authorization, .client_ip = request.remote_address}));
  }
  if (credential.needs_login()) {
    CO_TRY(authorization, co_await route_context.login_cache.log_in(make_unauthenticated_context(services, request),
                                                                    std::move(credential)));
  }
  CO_TRY(service::RequestContext ctx, authenticate(services, request, authorization));
  if (current) current->attach_to(ctx);
  CO_TRYV(reject_unsupported_parameters([&](std::string_view name) { return parameters.get(name); }));
  HttpExchange exchange{
      .services = services, .request = request, .parameters = parameters, .version = version, .ctx = std::move(ctx)};
  co_return co_await handler(exchange);
}

Task<http::Response> respond(RouteContext& route_context, RouteHandler handler, ApiVersion version,
                             http::Request& request) {
  auto response = co_await authenticate_and_dispatch(route_context, handler, version, request);
  if (response) co_return *std::move(response);
  // For a client 404 means a deleted config; here the environment is missing.
  if (response.error().code == Code::not_found) response.error().code = Code::invalid_argument;
  co_return error_response(version, response.error());
}

}  // namespace

http::Handler make_write_handler(const RouteContextPtr& route_context, RouteHandler handler, ApiVersion version) {
  return with_voter_forwarding(
      route_context->services, make_handler(route_context, handler, version),
      [version](const Error& error, const http::Request&) { return error_response(version, error); });
}

http::Handler make_handler(RouteContextPtr route_context, RouteHandler handler, ApiVersion version) {
  return [route_context = std::move(route_context), handler, version](http::Request& request) {
    return respond(*route_context, handler, version, request);
  };
}

}  // namespace cc::api::nacos
