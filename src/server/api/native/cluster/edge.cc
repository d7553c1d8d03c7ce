#include "contract/cluster/projections.h"
#include "server/api/native/routes.h"
#include "server/service/storage/edge_copy.h"

namespace cc::api::native {

void add_edge_copy_routes(RouteRegistry& routes) {
  routes.add_route(contract::kReadEdgeCopyStatus, service::read_edge_copy_status);
}

}  // namespace cc::api::native
