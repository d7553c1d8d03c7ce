#include <string_view>

#include <boost/json.hpp>

#include "net/http/proxy/external_url.h"
#include "server/api/apollo/open_api.h"
#include "server/api/apollo/routes.h"
#include "server/api/authentication.h"

namespace cc::api::apollo {
namespace {

// The Java client sends all further requests to this address, and runs with its defaults if nothing answers there.
http::Response config_services_response(const http::Request& request) {
  const http::ExternalUrl url = http::resolve_external_url(request);
  boost::json::array services;
  if (!url.origin.empty()) {
    std::string_view base = request.path();
    base = base.substr(0, base.rfind("/services/") + 1);  // some clients need the trailing slash
    if (base.ends_with("//")) base.remove_suffix(1);
    services.emplace_back(boost::json::object{{"appName", "apollo-configservice"},
                                              {"instanceId", url.origin.substr(url.origin.find("//") + 2)},
                                              {"homepageUrl", url.to_string().append(base)}});
  }
  return http::Response::json(200, boost::json::serialize(services)).add_header("Cache-Control", "no-store");
}

}  // namespace

void add_routes(http::Router& router, service::ServiceContext& services, const RoutePrefix& prefix) {
  for (const char* path : {"/services/config", "/services/config/", "/incremental/services/config"})
    prefix.add_route(router, path,
                     [](http::Request& request) { return make_ready_task(config_services_response(request)); });
  for (const char* other : {"/services/admin", "/services/meta"})
    prefix.add_route(router, other, [](http::Request&) { return make_ready_task(http::Response::json(200, "[]")); });
  add_config_routes(router, services, prefix);
  add_notification_routes(router, services, prefix);
}

constexpr Protocol kProtocol{.name = "apollo",
                             .add_routes =
                                 [](http::Router& router, service::ServiceContext& services, const ProtocolOptions&) {
                                   add_routes(router, services);
                                   add_open_api_routes(router, services);
                                 },
                             .uses_custom_auth = is_open_api_path,
                             .extract_credential =
                                 [](service::ServiceContext&, const http::Request& request) {
                                   return std::optional(extract_open_api_authorization(request));
                                 }};

}  // namespace cc::api::apollo
