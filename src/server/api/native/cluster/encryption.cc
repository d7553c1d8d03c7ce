#include "contract/cluster/encryption.h"

#include "server/api/native/routes.h"
#include "server/service/secrets/key_rotation.h"

namespace cc::api::native {

void add_encryption_routes(Routes& routes) {
  routes.serve(contract::kReadEncryption, [](service::Context& context, const service::Call& call, contract::Nothing) {
    return service::encryption_status(context, call);
  });
  routes.serve(contract::kRotateEncryption,
               [](service::Context& context, const service::Call& call, contract::Nothing) {
                 return service::rotate_encryption(context, call);
               });
}

}  // namespace cc::api::native
