#include "server/identity/quota_owner.h"

#include "base/crypto/crypto.h"
#include "model/roles.h"
#include "server/identity/ip_address.h"

namespace cc::identity {

QuotaOwner QuotaOwner::from_access_key(const AccessKey& key, const TeamByApplication& teams) {
  if (key.delegated) return from_user(key.created_by);
  if (key.applications.empty() && key.team.empty()) return QuotaOwner("env/" + key.environment);
  // With the environment: who administers the application only in dev must not use up anything that prod needs.
  const std::string prefix = key.environment.empty() ? "" : key.environment + "/";
  if (!key.team.empty()) return QuotaOwner("team/" + prefix + key.team);
  const auto team = teams.find(key.applications.front());
  return QuotaOwner(team != teams.end() ? "team/" + prefix + team->second : "app/" + prefix + key.applications.front());
}

QuotaOwner QuotaOwner::from_ip(std::string_view ip) {
  return QuotaOwner("net/" + client_network_prefix(ip));
}

QuotaOwner QuotaOwner::combine(const std::set<QuotaOwner>& owners) {
  if (owners.size() == 1) return *owners.begin();
  std::string ids;
  for (const QuotaOwner& owner : owners)
    ids += owner.id() + '\n';
  return QuotaOwner("keys/" + sha256_hex(ids).substr(0, 16));
}

}  // namespace cc::identity
