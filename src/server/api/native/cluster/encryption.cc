#include "contract/cluster/encryption.h"

#include "server/api/native/routes.h"
#include "server/service/secrets/key_rotation.h"

namespace cc::api::native {

void add_encryption_routes(RouteRegistry& routes) {
  routes.add_route(contract::kReadEncryptionStatus,
                   [](service::ServiceContext& services, const service::RequestContext& ctx, contract::Empty) {
                     return service::read_encryption_status(services, ctx);
                   });
  routes.add_route(contract::kRotateEncryptionKey,
                   [](service::ServiceContext& services, const service::RequestContext& ctx, contract::Empty) {
                     return service::rotate_encryption_key(services, ctx);
                   });
}

}  // namespace cc::api::native
