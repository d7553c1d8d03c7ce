#include "server/service/gray/rollouts.h"

#include <utility>

#include "contract/gray/rollouts.h"
#include "server/api/native/routes.h"

namespace cc::api::native {

void add_rollout_routes(Routes& routes) {
  routes.serve(contract::kReadRollout,
               [](service::Context& context, const service::Call& call, contract::RolloutName which) {
                 return service::read_rollout(context, call, std::move(which.name));
               });
}

}  // namespace cc::api::native
