#include "server/identity/owner.h"

#include "model/roles.h"
#include "server/identity/address.h"

namespace cc::identity {

Owner Owner::of_key(const AccessKey& key) {
  if (key.delegated) return of_user(key.created_by);
  return Owner(key.applications.empty() ? "env/" + key.environment : "app/" + key.applications.front());
}

Owner Owner::of_address(std::string_view address) {
  return Owner("net/" + network_of(address));
}

}  // namespace cc::identity
