#include "server/api/native/routes.h"
#include "server/service/checks/check_config.h"

namespace cc::api::native {

void add_check_routes(RouteRegistry& routes) {
  routes.serve(contract::kCheckConfig, service::check_config,
               {.limits = {.max_bytes = routes.context().limits.max_transfer_bytes, .max_values = 10}});
}

}  // namespace cc::api::native
