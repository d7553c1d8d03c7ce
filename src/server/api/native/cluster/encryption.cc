#include "contract/cluster/encryption.h"

#include "server/api/native/routes.h"
#include "server/service/secrets/key_rotation.h"

namespace cc::api::native {

void add_encryption_routes(RouteRegistry& routes) {
  routes.add_route(contract::kReadEncryptionStatus, service::read_encryption_status);
  routes.add_route(contract::kRotateEncryptionKey, service::rotate_encryption_key);
}

}  // namespace cc::api::native
