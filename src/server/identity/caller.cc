#include "server/identity/caller.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <utility>

#include "model/scope_message.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

// Tells whether an application belongs to the team of a grant. It looks that up at most once: most grants have no team,
// but a member of many teams has hundreds with one.
class TeamMatcher {
 public:
  TeamMatcher(const Caller& caller, std::string_view application) : caller_(caller), application_(application) {}

  bool matches(std::string_view team) {
    if (team.empty()) return true;
    if (!owner_) owner_ = caller_.application_team(application_);
    return team == *owner_;
  }

 private:
  const Caller& caller_;
  std::string_view application_;
  std::optional<std::string_view> owner_;
};

// Whether a grant for `granted` ("": any) covers `requested` ("": the request concerns no specific one).
bool grant_covers(std::string_view granted, std::string_view requested) {
  return granted.empty() || granted == requested;
}

// Whether it covers anything within `requested` ("": any).
bool grant_overlaps(std::string_view granted, std::string_view requested) {
  return granted.empty() || requested.empty() || granted == requested;
}

// Whether an application can be read without a credential there. "": any.
bool is_public_anywhere(const Caller& caller, std::string_view environment, std::string_view application) {
  if (!caller.public_applications) return false;
  const auto is_public = [&](const EnvironmentsByApplication::value_type& entry) {
    return environment.empty() || std::ranges::find(entry.second, environment) != entry.second.end();
  };
  if (application.empty()) return std::ranges::any_of(*caller.public_applications, is_public);
  return std::ranges::any_of(std::array{application, std::string_view()}, [&](std::string_view name) {
    const auto it = caller.public_applications->find(name);
    return it != caller.public_applications->end() && is_public(*it);
  });
}

MessageArg describe_permission(Permission permission) {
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
Role min_role(Permission permission) {
  for (const Role role : {Role::viewer, Role::developer, Role::publisher, Role::auditor, Role::operator_,
                          Role::emergency, Role::secrets, Role::keys}) {
    if (role_allows(role, permission)) return role;
  }
  return Role::admin;
}

// Whether the grants that `applies` selects give the permission.
template <class Predicate>
bool has_grant(const Caller& caller, Permission permission, const Predicate& applies) {
  const auto is_granted = [&](Permission required) {
    return std::ranges::any_of(
        caller.grants, [&](const Grant& grant) { return applies(grant.scope) && grant_allows(grant, required); });
  };
  if (permission != Permission::reveal) return is_granted(permission);
  return is_granted(Permission::read) && is_granted(Permission::reveal);
}

// Whether a grant for a team gives the permission for a config of the application that this team owns. `config`: "" for
// any.
bool has_owner_grant(const Caller& caller, Permission permission, std::string_view environment,
                     std::string_view application, const std::string& config) {
  if (!caller.config_teams || application != caller.shared_application || !applies_to_team_shared_configs(permission))
    return false;
  const auto owns = [&](const std::string& team) {
    if (config.empty())
      return std::ranges::any_of(*caller.config_teams, [&](const auto& entry) { return entry.second == team; });
    const auto it = caller.config_teams->find(config);
    return it != caller.config_teams->end() && it->second == team;
  };
  return has_grant(caller, permission, [&](const AccessScope& granted) {
    return !granted.team.empty() && grant_overlaps(granted.environment, environment) && owns(granted.team);
  });
}

// Why an access key lacks a permission, and which credential has it.
LocalizedMessage access_key_hint(const Caller& key, Permission permission, const AccessScope& requested) {
  if (!key.grants.empty() && key.grants.front().role != Role::viewer) {
    const Role role = key.grants.front().role;
    if (role == Role::key_admin) return errors::KeyOnlyAdministers{};
    const auto others = std::ranges::count(key.grants, role, &Grant::role) - 1;
    const MessageArg scope = key.describe_scope(key.grants.front().scope);
    if (others == 0) return errors::KeyHasRole{.role = to_string(role), .scope = scope};
    return errors::KeyHasRoleInSeveral{.role = to_string(role), .scope = scope, .count = others};
  }
  if (permission == Permission::reveal) {
    if (!key.has_permission_anywhere(Permission::reveal)) return errors::KeyWithoutSecrets{};
    if (requested.application == key.shared_application &&
        key.has_permission_anywhere(Permission::reveal, requested.environment)) {
      const std::string_view application = key.grants.front().scope.application;  // Empty for the key of a team.
      return errors::KeyWithoutSharedSecrets{.application = application.empty() ? "APP" : application,
                                             .environment = requested.environment};
    }
  }
  if (permission == Permission::read || permission == Permission::reveal) {
    return errors::KeyForOtherApplications{};
  }
  return errors::KeyOnlyReads{};
}

std::vector<std::string> list_key_ids(const Caller& workload) {
  constexpr std::size_t kMaxListedKeys = 5;
  std::vector<std::string> ids;
  for (const CallerPtr& key : workload.access_key_callers) {
    ids.push_back(ids.size() < kMaxListedKeys ? key->name.substr(key->name.find(':') + 1) : "…");
    if (ids.size() > kMaxListedKeys) break;
  }
  return ids;
}

bool is_write_permission(Permission permission) {
  return permission != Permission::read && permission != Permission::reveal && permission != Permission::read_draft &&
         permission != Permission::read_audit && permission != Permission::inspect;
}

// In the order of the keys, each once.
std::vector<Grant> merge_grants(const std::vector<CallerPtr>& keys) {
  std::vector<Grant> grants;
  std::set<Grant> seen;
  for (const CallerPtr& key : keys) {
    for (const Grant& grant : key->grants) {
      if (seen.insert(grant).second) grants.push_back(grant);
    }
  }
  // A workload that administers could otherwise create a key for itself in order to read secrets.
  if (std::ranges::count(grants, Role::key_admin, &Grant::role) != 0)
    std::erase_if(grants, [](const Grant& grant) { return grant.role == Role::secrets; });
  return grants;
}

}  // namespace

bool Caller::matches_actor(std::string_view actor) const {
  return name == actor || std::ranges::find(access_key_names, actor) != access_key_names.end();
}

std::string_view Caller::application_team(std::string_view application) const {
  if (!application_teams || application.empty()) return {};
  const auto it = application_teams->find(std::string(application));
  return it == application_teams->end() ? std::string_view() : std::string_view(it->second);
}

std::string_view Caller::access_key_application() const {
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

bool Caller::is_public(std::string_view environment, std::string_view application) const {
  return public_applications &&
         std::ranges::any_of(std::array{application, std::string_view()}, [&](std::string_view key) {
           const auto it = public_applications->find(key);
           return it != public_applications->end() && std::ranges::count(it->second, environment) != 0;
         });
}

bool Caller::can_receive_secrets(std::string_view environment) const {
  return !site_environments || std::ranges::count(*site_environments, environment) != 0;
}

bool Caller::has_permission(Permission permission, std::string_view environment, std::string_view application) const {
  if (permission == Permission::reveal && !can_receive_secrets(environment)) return false;
  if (kind == Kind::system || (allow_anonymous_read && permission == Permission::read)) return true;
  if (permission == Permission::read && is_public(environment, application)) return true;
  TeamMatcher team(*this, application);
  return has_grant(*this, permission, [&](const AccessScope& granted) {
    return grant_covers(granted.environment, environment) && grant_covers(granted.application, application) &&
           team.matches(granted.team);
  });
}

bool Caller::has_permission(Permission permission, const ConfigAddress& address) const {
  if (has_permission(permission, address.environment, address.application)) return true;
  return !address.environment.empty() && !address.name.empty() &&
         has_owner_grant(*this, permission, address.environment, address.application, address.name);
}

bool Caller::has_permission_anywhere(Permission permission, std::string_view environment,
                                     std::string_view application) const {
  if (kind == Kind::system || (allow_anonymous_read && permission == Permission::read)) return true;
  if (permission == Permission::read && is_public_anywhere(*this, environment, application)) return true;
  if (has_owner_grant(*this, permission, environment, application, {})) return true;
  TeamMatcher team(*this, application);
  return has_grant(*this, permission, [&](const AccessScope& granted) {
    return grant_overlaps(granted.environment, environment) && grant_overlaps(granted.application, application) &&
           (application.empty() || team.matches(granted.team));
  });
}

bool Caller::can_see_scope(std::string_view environment, std::string_view application) const {
  return has_permission_anywhere(Permission::read, environment, application) ||
         has_permission_anywhere(Permission::inspect, environment, application);
}

bool Caller::has_permission_in_entire_scope(Permission permission, const AccessScope& scope) const {
  if (kind == Kind::system) return true;
  const std::string_view team = scope.team.empty() ? application_team(scope.application) : scope.team;
  return has_grant(*this, permission, [&](const AccessScope& granted) {
    return grant_covers(granted.environment, scope.environment) &&
           grant_covers(granted.application, scope.application) && grant_covers(granted.team, team);
  });
}

bool Caller::can_grant(const Grant& grant) const {
  if (kind == Kind::access_key && grant.scope == AccessScope{} && role_allows(grant.role, Permission::operate))
    return false;
  return has_permission_in_entire_scope(Permission::manage_users, grant.scope) &&
         (grant.role != Role::emergency || has_permission(Permission::manage_environments, grant.scope.environment));
}

bool Caller::has_permission_anywhere_in_scope(Permission permission, const AccessScope& scope) const {
  if (kind == Kind::system) return true;
  if (scope.team.empty()) return has_permission_anywhere(permission, scope.environment, scope.application);
  return has_grant(*this, permission, [&](const AccessScope& granted) {
    if (!grant_overlaps(granted.environment, scope.environment)) return false;
    return granted.application.empty() ? grant_covers(granted.team, scope.team)
                                       : application_team(granted.application) == scope.team;
  });
}

MessageArg Caller::describe_scope(const AccessScope& scope) const {
  if (scope.application.empty() || scope.application != shared_application) return localize_scope(scope);
  if (scope.environment.empty()) return errors::SharedApplication{};
  return errors::SharedApplicationIn{.environment = scope.environment};
}

Result<> Caller::require_permission(Permission permission, std::string_view environment,
                                    std::string_view application) const {
  if (has_permission(permission, environment, application)) return {};
  const AccessScope scope{.environment = std::string(environment), .application = std::string(application), .team = {}};
  const bool is_global = scope == AccessScope{};
  const MessageArg action = describe_permission(permission), scope_text = describe_scope(scope);
  if (kind == Kind::anonymous) {
    return fail(errors::LoginRequired{.action = action});
  }
  if (permission == Permission::reveal && !can_receive_secrets(environment))
    return fail(errors::SecretNotSentToSite{.environment = environment});
  if (!access_key_callers.empty()) {
    const MessageArg scoped_action = is_global ? action : errors::ActionInScope{.action = action, .scope = scope_text};
    const Caller* original = this;
    while (original->original_caller)
      original = original->original_caller.get();
    if (original->has_permission(permission, environment, application))
      return fail(errors::WorkloadChangeNeedsOneKey{.name = list_key_ids(*this).front(), .action = scoped_action});
    return fail(errors::WorkloadKeysMissingPermission{.action = scoped_action, .names = list_key_ids(*original)});
  }
  if (kind == Kind::access_key) {
    return fail(errors::AccessKeyMissingPermission{
        .name = std::string_view(name).substr(name.find(':') + 1),
        .action = is_global ? action : errors::ActionInScope{.action = action, .scope = scope_text},
        .why = access_key_hint(*this, permission, scope)});
  }
  const std::string_view role = to_string(min_role(permission));
  if (is_global) return fail(errors::UserMissingPermission{.name = name, .action = action, .role = role});
  return fail(errors::UserMissingPermissionInScope{.name = name, .action = action, .scope = scope_text, .role = role});
}

Caller merge_access_key_callers(std::vector<CallerPtr> key_callers) {
  Caller merged = *key_callers.front();
  if (key_callers.size() == 1) return merged;
  merged.grants = merge_grants(key_callers);
  std::set<QuotaOwner> owners;
  for (const CallerPtr& key : key_callers) {
    owners.insert(key->quota_owner({}));
    if (key->expires_at != Timestamp{} && (merged.expires_at == Timestamp{} || key->expires_at < merged.expires_at))
      merged.expires_at = key->expires_at;
  }
  merged.access_key_quota_owner = QuotaOwner::combine(owners);
  merged.access_key_callers = std::move(key_callers);
  return merged;
}

void narrow_to_authorized_access_keys(CallerPtr& caller, Permission permission, std::string_view environment,
                                      std::string_view application) {
  if (caller->access_key_callers.size() < 2 || !is_write_permission(permission)) return;
  const auto is_denied = [&](const CallerPtr& key) {
    return !key->has_permission(permission, environment, application);
  };
  if (std::ranges::none_of(caller->access_key_callers, is_denied) ||
      std::ranges::all_of(caller->access_key_callers, is_denied))
    return;
  Caller narrowed = *caller;
  std::erase_if(narrowed.access_key_callers, is_denied);
  narrowed.name = narrowed.access_key_callers.front()->name;
  narrowed.grants = merge_grants(narrowed.access_key_callers);
  for (const Grant& grant : caller->grants) {
    if (grant.role == Role::secrets) narrowed.grants.push_back(grant);
    if (role_allows(grant.role, Permission::read))
      narrowed.grants.push_back({.role = Role::viewer, .scope = grant.scope});
  }
  narrowed.original_caller = caller;
  caller = std::make_shared<const Caller>(std::move(narrowed));
}

}  // namespace cc::identity
