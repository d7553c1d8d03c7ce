// What the HTTP routes for configs have in common: authentication, refusal of unsupported parameters, and errors.
#pragma once

#include <memory>
#include <string>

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
  service::Context& context;
  NameMappingPtr names;
  LoginCache logins{context};
};
using RouteContextPtr = std::shared_ptr<RouteContext>;

// A request whose caller is known.
struct Exchange {
  service::Context& context;
  const NameMapping& names;
  http::Request& request;
  const Parameters& parameters;
  Version version;
  std::string authorization;
  service::Call call;

  Result<ConfigKey> key() const { return names.key_of(parameters.address()); }
};

using Act = Task<Result<http::Response>> (*)(Exchange& exchange);
http::Handler handler_of(RouteContextPtr shared, Act act, Version version);
// The same for a change, which an observer forwards.
http::Handler change_handler_of(const RouteContextPtr& shared, Act act, Version version);

// For the routes of all versions.
Task<Result<http::Response>> post_config(Exchange& exchange);
Task<Result<http::Response>> delete_config(Exchange& exchange);
Task<Result<http::Response>> get_beta(Exchange& exchange);
Task<Result<http::Response>> delete_beta(Exchange& exchange);

void add_config_routes(http::Router& router, const RouteContextPtr& shared);
void add_admin_routes(http::Router& router, const RouteContextPtr& shared);
void add_listener_route(http::Router& router, const RouteContextPtr& shared);
void add_health_routes(http::Router& router, service::Context& context);
void add_login_routes(http::Router& router, service::Context& context);

}  // namespace cc::api::nacos
