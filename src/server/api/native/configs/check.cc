#include "server/api/native/routes.h"
#include "server/service/checks/check_config.h"

namespace cc::api::native {

void add_config_check_routes(RouteRegistry& routes) {
  routes.add_route(contract::kCheckConfig, service::check_config,
                   {.json_limits = {.max_bytes = routes.services().limits.max_transfer_bytes, .max_values = 10}});
}

}  // namespace cc::api::native
