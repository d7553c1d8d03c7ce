#include "server/identity/caller.h"

#include <algorithm>
#include <set>
#include <utility>

#include "model/scope_phrase.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

// Whether the application belongs to the team of a grant. Most grants have no team and need no
// lookup.
bool belongs(const Caller& caller, std::string_view application, std::string_view wanted) {
  return wanted.empty() || wanted == caller.team_of(application);
}

// Whether a grant for `wanted` ("": any) covers `given` ("": the request concerns no specific one).
bool holds(std::string_view wanted, std::string_view given) {
  return wanted.empty() || wanted == given;
}

// Whether it covers anything within `given` ("": any).
bool may_hold(std::string_view wanted, std::string_view given) {
  return wanted.empty() || given.empty() || wanted == given;
}

// Whether an application can be read without a credential there. "": any.
bool is_open_somewhere(const Caller& caller, std::string_view environment, std::string_view application) {
  if (!caller.open_applications) return false;
  const auto is_open = [&](const OpenApplications::value_type& one) {
    return environment.empty() || std::ranges::find(one.second, environment) != one.second.end();
  };
  if (application.empty()) return std::ranges::any_of(*caller.open_applications, is_open);
  const auto at = caller.open_applications->find(application);
  return at != caller.open_applications->end() && is_open(*at);
}

ErrorValue phrase(Permission permission) {
  switch (permission) {
    case Permission::read:
      return errors::ActionRead{};
    case Permission::reveal:
      return errors::ActionReveal{};
    case Permission::read_draft:
      return errors::ActionReadDraft{};
    case Permission::edit_draft:
      return errors::ActionEditDraft{};
    case Permission::publish:
      return errors::ActionPublish{};
    case Permission::remove:
      return errors::ActionRemove{};
    case Permission::manage_applications:
      return errors::ActionManageApplications{};
    case Permission::manage_environments:
      return errors::ActionManageEnvironments{};
    case Permission::manage_users:
      return errors::ActionManageUsers{};
    case Permission::manage_keys:
      return errors::ActionManageKeys{};
    case Permission::read_audit:
      return errors::ActionReadAudit{};
    case Permission::operate:
      return errors::ActionOperate{};
    case Permission::emergency:
      return errors::ActionEmergency{};
    case Permission::inspect:
      return errors::ActionInspect{};
  }
  return to_string(permission);
}

// The role with the fewest permissions that includes this one.
Role least_role(Permission permission) {
  for (const Role role : {Role::viewer, Role::developer, Role::publisher, Role::operator_, Role::emergency,
                          Role::secrets, Role::keys, Role::auditor}) {
    if (allows(role, permission)) return role;
  }
  return Role::admin;
}

// Whether the grants that `applies` selects give the permission.
template <class Applies>
bool is_given(const Caller& caller, Permission permission, const Applies& applies) {
  const auto is_granted = [&](Permission wanted) {
    return std::ranges::any_of(caller.grants,
                               [&](const Grant& grant) { return allows(grant.role, wanted) && applies(grant.scope); });
  };
  if (permission != Permission::reveal) return is_granted(permission);
  return is_granted(Permission::read) && (caller.reveals_what_it_reads || is_granted(Permission::reveal));
}

// Whether a grant for a team gives the permission for a config of the application that this team owns. `config`: "" for
// any.
bool is_given_as_owner(const Caller& caller, Permission permission, std::string_view environment,
                       std::string_view application, const std::string& config) {
  if (!caller.config_teams || application != caller.shared_application || !extends_to_owned_configs(permission))
    return false;
  const auto owns = [&](const std::string& team) {
    if (config.empty())
      return std::ranges::any_of(*caller.config_teams, [&](const auto& one) { return one.second == team; });
    const auto at = caller.config_teams->find(config);
    return at != caller.config_teams->end() && at->second == team;
  };
  return is_given(caller, permission, [&](const Scope& granted) {
    return !granted.team.empty() && may_hold(granted.environment, environment) && owns(granted.team);
  });
}

// Why an access key lacks a permission, and which credential has it.
Phrase advice_for_key(const Caller& key, Permission permission) {
  if (!key.grants.empty() && key.grants.front().role != Role::viewer) {
    const Role role = key.grants.front().role;
    const auto others = std::ranges::count(key.grants, role, &Grant::role) - 1;
    const ErrorValue scope = key.phrase_of(key.grants.front().scope);
    if (others == 0) return errors::KeyHasRole{.role = to_string(role), .scope = scope};
    return errors::KeyHasRoleInSeveral{.role = to_string(role), .scope = scope, .count = others};
  }
  if (permission == Permission::reveal && !key.reveals_what_it_reads) return errors::KeyWithoutSecrets{};
  if (permission == Permission::read || permission == Permission::reveal) {
    return errors::KeyForOtherApplications{};
  }
  return errors::KeyOnlyReads{};
}

std::vector<std::string> key_ids_of(const Caller& workload) {
  constexpr std::size_t kNamedKeys = 5;
  std::vector<std::string> ids;
  for (const CallerPtr& key : workload.keys) {
    ids.push_back(ids.size() < kNamedKeys ? key->name.substr(key->name.find(':') + 1) : "…");
    if (ids.size() > kNamedKeys) break;
  }
  return ids;
}

bool is_permission_to_change(Permission permission) {
  return permission != Permission::read && permission != Permission::reveal && permission != Permission::read_draft &&
         permission != Permission::read_audit && permission != Permission::inspect;
}

// In the order of the keys, each once.
std::vector<Grant> grants_of_keys(const std::vector<CallerPtr>& keys) {
  std::vector<Grant> all;
  std::set<Grant> known;
  for (const CallerPtr& key : keys) {
    for (const Grant& grant : key->grants) {
      if (known.insert(grant).second) all.push_back(grant);
      // A key that reveals must not reveal what another key reads.
      const Grant secrets{.role = Role::secrets, .scope = grant.scope};
      if (key->reveals_what_it_reads && known.insert(secrets).second) all.push_back(secrets);
    }
  }
  return all;
}

}  // namespace

bool Caller::is(std::string_view actor) const {
  return name == actor || std::ranges::find(names_of_keys, actor) != names_of_keys.end();
}

std::string_view Caller::team_of(std::string_view application) const {
  if (!application_teams || application.empty()) return {};
  const auto at = application_teams->find(std::string(application));
  return at == application_teams->end() ? std::string_view() : std::string_view(at->second);
}

std::string_view Caller::only_application() const {
  if (kind != Kind::access_key) return {};
  std::string_view found;
  for (const Grant& grant : grants) {
    const std::string& application = grant.scope.application;
    if (application.empty()) return {};
    if (application == shared_application) continue;
    if (!found.empty() && found != application) return {};
    found = application;
  }
  return found;
}

bool Caller::may(Permission permission, std::string_view environment, std::string_view application) const {
  if (kind == Kind::system || (anonymous_may_read && permission == Permission::read)) return true;
  if (permission == Permission::read && !environment.empty() && !application.empty() &&
      is_open_somewhere(*this, environment, application))
    return true;
  return is_given(*this, permission, [&](const Scope& granted) {
    return holds(granted.environment, environment) && holds(granted.application, application) &&
           belongs(*this, application, granted.team);
  });
}

bool Caller::may(Permission permission, const ConfigKey& key) const {
  if (may(permission, key.environment, key.application)) return true;
  return !key.environment.empty() && !key.name.empty() &&
         is_given_as_owner(*this, permission, key.environment, key.application, key.name);
}

bool Caller::may_somewhere(Permission permission, std::string_view environment, std::string_view application) const {
  if (kind == Kind::system || (anonymous_may_read && permission == Permission::read)) return true;
  if (permission == Permission::read && is_open_somewhere(*this, environment, application)) return true;
  if (is_given_as_owner(*this, permission, environment, application, {})) return true;
  return is_given(*this, permission, [&](const Scope& granted) {
    return may_hold(granted.environment, environment) && may_hold(granted.application, application) &&
           (application.empty() || belongs(*this, application, granted.team));
  });
}

bool Caller::may_throughout(Permission permission, const Scope& scope) const {
  if (kind == Kind::system) return true;
  const std::string_view team = scope.team.empty() ? team_of(scope.application) : scope.team;
  return is_given(*this, permission, [&](const Scope& granted) {
    return holds(granted.environment, scope.environment) && holds(granted.application, scope.application) &&
           holds(granted.team, team);
  });
}

bool Caller::may_in_part_of(Permission permission, const Scope& scope) const {
  if (kind == Kind::system) return true;
  if (scope.team.empty()) return may_somewhere(permission, scope.environment, scope.application);
  return is_given(*this, permission, [&](const Scope& granted) {
    if (!may_hold(granted.environment, scope.environment)) return false;
    return granted.application.empty() ? holds(granted.team, scope.team) : team_of(granted.application) == scope.team;
  });
}

ErrorValue Caller::phrase_of(const Scope& scope) const {
  if (scope.application.empty() || scope.application != shared_application) return scope_phrase(scope);
  if (scope.environment.empty()) return errors::SharedApplication{};
  return errors::SharedApplicationIn{.environment = scope.environment};
}

Result<> Caller::require(Permission permission, std::string_view environment, std::string_view application) const {
  if (may(permission, environment, application)) return {};
  const Scope scope{.environment = std::string(environment), .application = std::string(application), .team = {}};
  const bool everywhere = scope == Scope{};
  const ErrorValue action = phrase(permission), where = phrase_of(scope);
  if (kind == Kind::anonymous) {
    return fail(errors::LoginRequired{.action = action});
  }
  if (!keys.empty()) {
    const ErrorValue wanted = everywhere ? action : errors::ActionInScope{.action = action, .scope = where};
    const Caller* whole = this;
    while (whole->wider)
      whole = whole->wider.get();
    if (whole->may(permission, environment, application))
      return fail(errors::WorkloadChangeNeedsOneKey{.name = key_ids_of(*this).front(), .action = wanted});
    return fail(errors::WorkloadKeysLackPermission{.action = wanted, .names = key_ids_of(*whole)});
  }
  if (kind == Kind::access_key) {
    return fail(errors::AccessKeyLacksPermission{
        .name = std::string_view(name).substr(name.find(':') + 1),
        .action = everywhere ? action : errors::ActionInScope{.action = action, .scope = where},
        .why = advice_for_key(*this, permission)});
  }
  const std::string_view role = to_string(least_role(permission));
  if (everywhere) return fail(errors::UserLacksPermission{.name = name, .action = action, .role = role});
  return fail(errors::UserLacksPermissionInScope{.name = name, .action = action, .scope = where, .role = role});
}

Caller join_keys(std::vector<CallerPtr> keys) {
  Caller joined = *keys.front();
  if (keys.size() == 1) return joined;
  joined.grants = grants_of_keys(keys);
  joined.reveals_what_it_reads = false;
  std::set<Owner> owners;
  for (const CallerPtr& key : keys) {
    owners.insert(key->owner({}));
    if (key->expires != Wall{} && (joined.expires == Wall{} || key->expires < joined.expires))
      joined.expires = key->expires;
  }
  joined.key_owner = Owner::of_all(owners);
  joined.keys = std::move(keys);
  return joined;
}

void narrow_to_keys_that_allow(CallerPtr& caller, Permission permission, std::string_view environment,
                               std::string_view application) {
  if (caller->keys.size() < 2 || !is_permission_to_change(permission)) return;
  const auto lacks = [&](const CallerPtr& key) { return !key->may(permission, environment, application); };
  if (std::ranges::none_of(caller->keys, lacks) || std::ranges::all_of(caller->keys, lacks)) return;
  Caller narrow = *caller;
  std::erase_if(narrow.keys, lacks);
  narrow.name = narrow.keys.front()->name;
  narrow.grants = grants_of_keys(narrow.keys);
  for (const Grant& grant : caller->grants) {
    if (grant.role == Role::secrets) narrow.grants.push_back(grant);
    if (allows(grant.role, Permission::read)) narrow.grants.push_back({.role = Role::viewer, .scope = grant.scope});
  }
  narrow.wider = caller;
  caller = std::make_shared<const Caller>(std::move(narrow));
}

}  // namespace cc::identity
