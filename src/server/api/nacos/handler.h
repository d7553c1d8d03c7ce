// Steps shared by the HTTP config routes: authentication, rejection of unsupported parameters, and error rendering.
#pragma once

#include <memory>

#include "net/http/router.h"
#include "server/api/nacos/credentials.h"
#include "server/api/nacos/name_mapping.h"
#include "server/api/nacos/request.h"
#include "server/api/nacos/responses.h"
#include "server/api/nacos/routes.h"
#include "server/service/context.h"

namespace cc::api::nacos {

// Shared by the routes of one I/O thread.
struct RouteContext {
  service::ServiceContext& services;
  LoginCache login_cache{services};
};
using RouteContextPtr = std::shared_ptr<RouteContext>;

// An authenticated request.
struct HttpExchange {
  service::ServiceContext& services;
  http::Request& request;
  const RequestParameters& parameters;
  ApiVersion version;
  service::RequestContext ctx;

  Result<ConfigAddress> config_address() const { return resolve_config_id(services, parameters.config_id()); }
};

using RouteHandler = Task<Result<http::Response>> (*)(HttpExchange& exchange);
http::Handler make_handler(RouteContextPtr route_context, RouteHandler handler, ApiVersion version);
// Like make_handler(), but for writes, which an observer forwards.
http::Handler make_write_handler(const RouteContextPtr& route_context, RouteHandler handler, ApiVersion version);

// These handlers serve all API versions.
Task<Result<http::Response>> handle_post_config(HttpExchange& exchange);
Task<Result<http::Response>> handle_delete_config(HttpExchange& exchange);
Task<Result<http::Response>> handle_get_beta(HttpExchange& exchange);
Task<Result<http::Response>> handle_delete_beta(HttpExchange& exchange);

void add_admin_routes(http::Router& router, const RouteContextPtr& route_context);
void add_listener_route(http::Router& router, const RouteContextPtr& route_context);
void add_report_route(http::Router& router, const RouteContextPtr& route_context);
void add_health_routes(http::Router& router, service::ServiceContext& services);
void add_login_routes(http::Router& router, service::ServiceContext& services);

}  // namespace cc::api::nacos
