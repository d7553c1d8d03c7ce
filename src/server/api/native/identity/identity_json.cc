#include "server/api/native/identity/identity_json.h"

#include "base/text/text.h"

namespace cc::api::native {

json::array grants_json(const std::vector<Grant>& grants) {
  json::array out;
  for (const Grant& grant : grants) {
    out.push_back(json::object{{"role", to_string(grant.role)},
                               {"environment", grant.scope.environment},
                               {"application", grant.scope.application},
                               {"department", grant.scope.department}});
  }
  return out;
}

json::object user_json(const User& user, const identity::Lockout::Status& trouble, Wall now) {
  json::object out{{"name", user.name},
                   {"display_name", user.display_name},
                   {"disabled", user.disabled},
                   {"grants", grants_json(user.grants)},
                   {"created", format_time(user.created)},
                   {"failed_logins", trouble.failures}};
  if (trouble.locked.count() > 0) out["locked_until"] = format_time(now + trouble.locked);
  return out;
}

json::object key_json(const AccessKey& key) {
  json::object out{{"id", key.id},
                   {"applications", json::array(key.applications.begin(), key.applications.end())},
                   {"environment", key.environment},
                   {"role", to_string(key.role)},
                   {"secrets", key.secrets},
                   {"description", key.description},
                   {"addresses", json::array(key.addresses.begin(), key.addresses.end())}};
  if (key.expires) out["expires_at"] = format_time(*key.expires);
  out["revoked"] = key.revoked;
  if (key.paused) out["paused"] = true;
  out["created_by"] = key.created_by;
  out["created"] = format_time(key.created);
  return out;
}

void put_dependents(json::object& into, const std::vector<service::Dependent>& dependents) {
  if (dependents.empty()) return;
  json::array& all = into["dependents"].emplace_array();
  for (const service::Dependent& one : dependents)
    all.push_back(json::object{{"kind", one.kind}, {"name", one.name}, {"scope", one.scope}, {"effect", one.effect}});
}

}  // namespace cc::api::native
