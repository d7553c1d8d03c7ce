// The health checks of all versions of Nacos. Like /livez and /readyz, they need no login.
#include <string>
#include <utility>

#include "server/api/authentication.h"
#include "server/api/nacos/handler.h"
#include "server/api/nacos/responses.h"
#include "server/service/cluster/status.h"

namespace cc::api::nacos {

void add_health_routes(http::Router& router, service::Context& context) {
  const auto add = [&](std::string path, auto answer) {
    router.add(
        http::Method::get, std::move(path), [answer](http::Request&) { return ready(answer()); }, http::Cost::bounded);
  };
  for (const auto& [folder, version] :
       {std::pair("/nacos/v1/console/health/", Version::v1), std::pair("/nacos/v2/console/health/", Version::v2),
        std::pair("/nacos/v3/admin/core/state/", Version::v3)}) {
    const auto ok = [version] { return version == Version::v1 ? http::Response::text(200, "OK") : data_answer("ok"); };
    add(std::string(folder) + "liveness", ok);
    add(std::string(folder) + "readiness", [&context, version, ok] {
      if (!service::why_not_ready(context, false)) return ok();
      return error_answer(version, {Code::unavailable, "This node is not ready: see /readyz"});
    });
  }
  add("/nacos/actuator/health", [&context] {
    return service::why_not_ready(context, false) ? http::Response::json(503, R"({"status":"DOWN"})")
                                                  : http::Response::json(200, R"({"status":"UP"})");
  });
}

}  // namespace cc::api::nacos
