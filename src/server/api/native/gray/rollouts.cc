#include "server/service/gray/rollouts.h"

#include <utility>

#include "contract/gray/rollouts.h"
#include "server/api/native/routes.h"

namespace cc::api::native {

void add_rollout_routes(RouteRegistry& routes) {
  routes.add_route(contract::kReadRollout, [](service::ServiceContext& services, const service::RequestContext& ctx,
                                              contract::ReadRolloutRequest target) {
    return service::read_rollout(services, ctx, std::move(target.name));
  });
}

}  // namespace cc::api::native
