// The health checks of all versions of Nacos. Like /livez and /readyz, they need no login.
#include <string>
#include <utility>

#include "server/api/authentication.h"
#include "server/api/nacos/handler.h"
#include "server/api/nacos/responses.h"
#include "server/service/cluster/status.h"

namespace cc::api::nacos {

void add_health_routes(http::Router& router, service::ServiceContext& services) {
  const auto add = [&](std::string path, auto respond) {
    router.add(
        http::Method::get, std::move(path), [respond](http::Request&) { return make_ready_task(respond()); },
        http::HandlerCost::bounded);
  };
  for (const auto& [prefix, version] :
       {std::pair("/nacos/v1/console/health/", ApiVersion::v1), std::pair("/nacos/v2/console/health/", ApiVersion::v2),
        std::pair("/nacos/v3/admin/core/state/", ApiVersion::v3)}) {
    const auto ok = [version] {
      return version == ApiVersion::v1 ? http::Response::text(200, "OK") : data_response("ok");
    };
    add(std::string(prefix) + "liveness", ok);
    add(std::string(prefix) + "readiness", [&services, version, ok] {
      if (!service::not_ready_reason(services, false)) return ok();
      return error_response(version, {Code::unavailable, "This node is not ready: see /readyz"});
    });
  }
  add("/nacos/actuator/health", [&services] {
    return service::not_ready_reason(services, false) ? http::Response::json(503, R"({"status":"DOWN"})")
                                                      : http::Response::json(200, R"({"status":"UP"})");
  });
}

}  // namespace cc::api::nacos
