#include "server/identity/owner.h"

#include "base/crypto/crypto.h"
#include "model/roles.h"
#include "server/identity/address.h"

namespace cc::identity {

Owner Owner::of_key(const AccessKey& key) {
  if (key.delegated) return of_user(key.created_by);
  // With the environment: who administers the application only in dev must not use up anything that prod needs.
  const std::string place = key.environment.empty() ? "" : key.environment + "/";
  return Owner(key.applications.empty() ? "env/" + key.environment : "app/" + place + key.applications.front());
}

Owner Owner::of_address(std::string_view address) {
  return Owner("net/" + network_of(address));
}

Owner Owner::of_all(const std::set<Owner>& owners) {
  if (owners.size() == 1) return *owners.begin();
  std::string all;
  for (const Owner& each : owners)
    all += each.text() + '\n';
  return Owner("keys/" + sha256_hex(all).substr(0, 16));
}

}  // namespace cc::identity
