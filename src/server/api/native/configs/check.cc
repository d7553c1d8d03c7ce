#include "server/api/native/routes.h"
#include "server/service/checks/validate_only.h"

namespace cc::api::native {

void add_check_routes(Routes& routes) {
  routes.serve(contract::kCheckConfig, service::check_config,
               {.limits = {.bytes = routes.context().limits.transfer, .values = 10}});
}

}  // namespace cc::api::native
