#include "server/identity/owner.h"

#include "base/crypto/crypto.h"
#include "model/roles.h"
#include "server/identity/ip_address.h"

namespace cc::identity {

Owner Owner::from_access_key(const AccessKey& key) {
  if (key.delegated) return from_user(key.created_by);
  // With the environment: who administers the application only in dev must not use up anything that prod needs.
  const std::string prefix = key.environment.empty() ? "" : key.environment + "/";
  return Owner(key.applications.empty() ? "env/" + key.environment : "app/" + prefix + key.applications.front());
}

Owner Owner::from_ip(std::string_view ip) {
  return Owner("net/" + client_network(ip));
}

Owner Owner::combine(const std::set<Owner>& owners) {
  if (owners.size() == 1) return *owners.begin();
  std::string ids;
  for (const Owner& owner : owners)
    ids += owner.id() + '\n';
  return Owner("keys/" + sha256_hex(ids).substr(0, 16));
}

}  // namespace cc::identity
