#include "server/service/cluster/edge.h"

#include "contract/cluster/projections.h"
#include "server/api/native/routes.h"

namespace cc::api::native {

void add_edge_routes(Routes& routes) {
  routes.serve(contract::kReadEdge, [](service::Context& context, const service::Call& call, contract::Nothing) {
    return service::edge_status(context, call);
  });
}

}  // namespace cc::api::native
