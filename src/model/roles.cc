#include "model/roles.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "model/errors.h"

namespace cc {
namespace {

constexpr std::array<std::pair<Role, std::string_view>, 9> kRoles{{{Role::admin, "admin"},
                                                                   {Role::developer, "developer"},
                                                                   {Role::publisher, "publisher"},
                                                                   {Role::operator_, "operator"},
                                                                   {Role::viewer, "viewer"},
                                                                   {Role::emergency, "emergency"},
                                                                   {Role::secrets, "secrets"},
                                                                   {Role::keys, "keys"},
                                                                   {Role::auditor, "auditor"}}};

constexpr std::string_view kKeyActorPrefix = "key:";

}  // namespace

std::string_view to_string(Role role) noexcept {
  if (role == Role::key_admin) role = Role::admin;
  for (const auto& [known, name] : kRoles) {
    if (known == role) return name;
  }
  return "unknown";
}

Result<Role> parse_role(std::string_view text) {
  for (const auto& [role, name] : kRoles) {
    if (name == text) return role;
  }
  return fail(errors::UnknownRole{.role = text});
}

std::string_view to_string(Permission permission) noexcept {
  switch (permission) {
    case Permission::read:
      return "read";
    case Permission::reveal:
      return "reveal";
    case Permission::read_draft:
      return "read_draft";
    case Permission::edit_draft:
      return "edit_draft";
    case Permission::publish:
      return "publish";
    case Permission::remove:
      return "remove";
    case Permission::manage_applications:
      return "manage_applications";
    case Permission::manage_environments:
      return "manage_environments";
    case Permission::manage_users:
      return "manage_users";
    case Permission::manage_keys:
      return "manage_keys";
    case Permission::read_audit:
      return "read_audit";
    case Permission::operate:
      return "operate";
    case Permission::emergency:
      return "emergency";
    case Permission::inspect:
      return "inspect";
  }
  return "unknown";
}

bool role_allows(Role role, Permission permission) noexcept {
  const auto drafts = permission == Permission::read_draft || permission == Permission::edit_draft;
  switch (role) {
    case Role::unknown:
      return false;
    case Role::admin:
      return true;
    case Role::publisher:
      return permission == Permission::read || drafts || permission == Permission::publish ||
             permission == Permission::remove;
    case Role::developer:
      return permission == Permission::read || drafts;
    case Role::operator_:
      return permission == Permission::operate || permission == Permission::read_audit;
    case Role::viewer:
      return permission == Permission::read;
    case Role::emergency:
      return permission == Permission::emergency;
    case Role::secrets:
      return permission == Permission::reveal;
    case Role::keys:
      return permission == Permission::manage_keys;
    case Role::auditor:
      return permission == Permission::inspect || permission == Permission::read_audit;
    case Role::key_admin:
      return permission == Permission::read || permission == Permission::inspect ||
             permission == Permission::read_audit || permission == Permission::manage_applications ||
             permission == Permission::manage_environments || permission == Permission::manage_users ||
             permission == Permission::manage_keys;
  }
  return false;
}

bool grant_allows(const Grant& grant, Permission permission) noexcept {
  if (permission == Permission::emergency && grant.role == Role::admin)
    return grant.scope.application.empty() && grant.scope.team.empty();
  return role_allows(grant.role, permission);
}

std::string AccessScope::to_string() const {
  std::string text;
  const auto add = [&](std::string_view label, const std::string& name) {
    if (!name.empty()) text += fmt::format("{}{} \"{}\"", text.empty() ? "" : ", ", label, name);
  };
  add("environment", environment);
  add("application", application);
  add("team", team);
  return text.empty() ? "everywhere" : text;
}

std::string format_access_key_actor(std::string_view id, std::string_view name) {
  return name.empty() ? fmt::format("{}{}", kKeyActorPrefix, id) : fmt::format("{}{}:{}", kKeyActorPrefix, name, id);
}

AccessKeyActor parse_access_key_actor(std::string_view actor) {
  if (!actor.starts_with(kKeyActorPrefix)) return {};
  actor.remove_prefix(kKeyActorPrefix.size());
  const std::size_t colon = actor.rfind(':');
  if (colon == std::string_view::npos) return {.id = actor, .name = {}};
  return {.id = actor.substr(colon + 1), .name = actor.substr(0, colon)};
}

bool is_expiring_soon(Timestamp created_at, std::optional<Timestamp> expires_at, Timestamp now) {
  if (!expires_at || *expires_at <= now) return false;
  const std::chrono::milliseconds lifetime = *expires_at - created_at;
  return lifetime >= std::chrono::days(1) &&
         *expires_at - now <= std::min<std::chrono::milliseconds>(std::chrono::days(14), lifetime / 3);
}

std::vector<Permission> permissions_to_create_access_key(Role role, bool can_read_secrets) {
  std::vector<Permission> needed{Permission::manage_keys};
  for (const Permission permission : kAllPermissions) {
    if (is_installation_key_role(role) || role_allows(role, permission)) needed.push_back(permission);
  }
  if (can_read_secrets) needed.push_back(Permission::reveal);
  return needed;
}

bool is_access_key_creation_denied(const AccessKey& key,
                                   const std::function<bool(Permission, const AccessScope&)>& is_denied) {
  const std::vector<Permission> needed = permissions_to_create_access_key(key.role, key.can_read_secrets);
  return std::ranges::any_of(access_key_scopes(key), [&](const AccessScope& scope) {
    return std::ranges::any_of(needed, [&](Permission permission) { return is_denied(permission, scope); });
  });
}

std::vector<AccessScope> access_key_scopes(const AccessKey& key) {
  if (key.applications.empty())
    return {AccessScope{.environment = key.environment, .application = {}, .team = key.team}};
  std::vector<AccessScope> scopes;
  scopes.reserve(key.applications.size());
  for (const std::string& application : key.applications)
    scopes.push_back({.environment = key.environment, .application = application, .team = {}});
  return scopes;
}

}  // namespace cc
