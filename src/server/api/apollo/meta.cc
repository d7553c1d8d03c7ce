#include <string>
#include <string_view>

#include <boost/json.hpp>

#include "server/api/apollo/open_api.h"
#include "server/api/apollo/routes.h"
#include "server/api/authentication.h"

namespace cc::api::apollo {
namespace {

// Returns the address that the client used, which may be that of a load balancer.
http::Response config_services(const http::Request& request, bool https) {
  const std::string_view host = request.header("Host");
  boost::json::array services;
  if (!host.empty()) {
    std::string_view base = request.path();
    base = base.substr(0, base.rfind("/services/") + 1);  // some clients need the trailing slash
    if (base.ends_with("//")) base.remove_suffix(1);
    const std::string_view forwarded = request.header("X-Forwarded-Proto");
    const bool secure = forwarded.empty() ? https : forwarded == "https";
    services.emplace_back(boost::json::object{
        {"appName", "apollo-configservice"},
        {"instanceId", host},
        {"homepageUrl", (secure ? "https://" : "http://") + std::string(host) + std::string(base)}});
  }
  return http::Response::json(200, boost::json::serialize(services));
}

}  // namespace

void add_meta_routes(http::Router& router, bool https, const RoutePrefix& at) {
  for (const char* path : {"/services/config", "/services/config/", "/incremental/services/config"})
    at.add(router, path, [https](http::Request& request) { return ready(config_services(request, https)); });
  for (const char* other : {"/services/admin", "/services/meta"})
    at.add(router, other, [](http::Request&) { return ready(http::Response::json(200, "[]")); });
}

void add_routes(http::Router& router, service::Context& context, bool https, const RoutePrefix& at) {
  add_meta_routes(router, https, at);
  add_config_routes(router, context, at);
  add_notification_routes(router, context, at);
}

constexpr Protocol kProtocol{
    .name = "apollo",
    .add_routes =
        [](http::Router& router, service::Context& context, const ProtocolOptions& options) {
          add_routes(router, context, options.https);
          add_open_api_routes(router, context);
        },
    .has_own_credential = is_open_api_path,
    .credential = [](service::Context&,
                     const http::Request& request) { return std::optional(open_api_authorization(request)); }};

}  // namespace cc::api::apollo
