#include "server/service/configs/compare.h"

#include "server/api/native/routes.h"

namespace cc::api::native {

void add_compare_routes(RouteRegistry& routes) {
  routes.add_route(contract::kCompareConfigs, service::compare_scopes);
}

}  // namespace cc::api::native
