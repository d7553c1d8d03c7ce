// The access control model: roles, permissions, scopes, users and access keys.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/types.h"

namespace cc {

// Clients use `unknown` for a role introduced by a newer server. It allows nothing, and parse_role() never returns it.
// Neither does it return `key_admin`, which is what the role admin amounts to for an access key, and has its name.
enum class Role {
  admin,
  developer,
  publisher,
  operator_,
  viewer,
  emergency,
  secrets,
  keys,
  auditor,
  key_admin,
  unknown
};
std::string_view to_string(Role role) noexcept;  // Returns "operator" for Role::operator_.
Result<Role> parse_role(std::string_view text);

enum class Permission {
  read,    // Read published content, history and lists.
  reveal,  // Read secret content. Effective only together with `read`.
  read_draft,
  edit_draft,
  publish,              // Publish, roll back and import.
  remove,               // Delete a config.
  manage_applications,  // Manage applications and their clusters.
  manage_environments,
  manage_users,  // Manage users and grants.
  manage_keys,   // Manage access keys.
  read_audit,
  operate,    // Manage nodes, backups and maintenance.
  emergency,  // Bypass approvals and freeze windows.
  inspect,    // View all that administrators set up, access reports, and changes without their contents.
};
std::string_view to_string(Permission permission) noexcept;
inline constexpr std::array kAllPermissions{
    Permission::read,         Permission::reveal,      Permission::read_draft,          Permission::edit_draft,
    Permission::publish,      Permission::remove,      Permission::manage_applications, Permission::manage_environments,
    Permission::manage_users, Permission::manage_keys, Permission::read_audit,          Permission::operate,
    Permission::emergency,    Permission::inspect};

// Returns true if `role` includes `permission`:
//
//   admin      everything, but see grant_allows()
//   viewer     read
//   developer  read, read_draft, edit_draft
//   publisher  read, read_draft, edit_draft, publish, remove
//   operator   operate, read_audit (sees status, but no configs)
//   auditor    inspect, read_audit
//   key_admin  read, inspect, read_audit, and the four permissions to manage
//
// The other roles are add-ons with one permission each: emergency, secrets (reveal) and keys (manage_keys).
bool role_allows(Role role, Permission permission) noexcept;

// Returns true if a grant on a team's applications extends this permission to the shared configs that the team owns.
// `reveal` is excluded, or the team could decrypt a value from any other shared config by copying it into its own.
constexpr bool applies_to_team_shared_configs(Permission permission) noexcept {
  return permission == Permission::read_draft || permission == Permission::edit_draft ||
         permission == Permission::publish || permission == Permission::remove;
}

// The scope of a grant. Empty fields match everything. Environment and application may be combined.
struct AccessScope {
  std::string environment, application;
  std::string team{};  // Selects this team's applications. Mutually exclusive with `application`.
  auto operator<=>(const AccessScope&) const = default;
  std::string to_string() const;  // For example, `everywhere` or `environment "prod", application "shop"`.
};

struct Grant {
  Role role = Role::viewer;
  AccessScope scope;
  auto operator<=>(const Grant&) const = default;
};

// Returns true if `grant` gives `permission` within its scope. An administrator of a team or an application cannot
// change the rules of an environment, and so lacks the permission `emergency`, which bypasses them.
bool grant_allows(const Grant& grant, Permission permission) noexcept;

struct User {
  std::string name;
  std::string display_name;
  // An Argon2id or imported bcrypt hash, stored encrypted and never sent to clients. Empty if the user has no password,
  // and on observers.
  std::string password_hash;
  bool disabled = false;
  std::vector<Grant> grants;  // Direct grants only. TeamMembershipIndex (model/team.h) adds those from teams.
  Timestamp created_at{};
  Revision token_epoch = 0;  // Changing it, as a password change does, ends all of the user's sessions.
  Revision revision = 0;
  // The ID of the linked single sign-on or LDAP account, or empty.
  std::string external_account{};
  std::vector<std::string> groups{};  // The external account's groups as of the last login or check, sorted.
  Timestamp password_reset_at{};      // When the password was reset locally on a node, or zero if it was set otherwise.
  // True if the user was disabled not by an administrator, but because LDAP reported the account as inactive, or
  // because `confirmed_at` became too old. This is undone when the account is confirmed again.
  bool disabled_by_directory = false;
  Timestamp confirmed_at{};  // When single sign-on or LDAP last vouched for the external account.
};

// A user is disabled once User::confirmed_at is this old, so that a person who has left keeps nothing.
inline constexpr std::chrono::days kAccountConfirmationTtl{30};
// Storing a confirmation takes a command, so it is skipped while the stored one is younger than this.
inline constexpr std::chrono::days kAccountConfirmationInterval{1};

// A credential for programs. Most have the viewer role, and can read and watch their own applications and the shared
// application. Pipelines use other roles, which give the same access as a user with that role in the same scope.
struct AccessKey {
  std::string id;           // The public part, "ck_…".
  std::string secret_hash;  // The hex SHA-256 of `token`, or an encoded rule (model/workload_rule.h).
  std::string token;        // The full credential, stored encrypted. Empty if this node cannot decrypt it.
  std::string description;
  std::vector<std::string> applications;  // Sorted. Empty means those of `team`, or else all of `environment`.
  std::string environment;                // Empty means all environments.
  std::vector<std::string> allowed_ips;   // CIDR ranges or single addresses. Empty allows any.
  std::optional<Timestamp> expires_at;
  bool revoked = false;
  std::string created_by;  // A user. For a key that an access key has created, that one's creator.
  Timestamp created_at{};
  Revision revision = 0;
  Role role = Role::viewer;
  bool paused = false;  // Suspended, because it requires_creator_permissions() and the creator has lost a permission.
  bool can_read_secrets = true;  // Covers secret configs and encrypted values. Only for the viewer role.
  bool delegated = false;        // Created through the `keys` role, not by an administrator of its scope.
  std::string name{};            // An optional, immutable label, which need not be unique.
  // Whether the creator could reveal the shared application's secrets. If not, `can_read_secrets` extends to them only
  // through Application::shared_secret_environments. For a delegated key, the creator's current permission counts.
  bool can_read_shared_secrets = true;
  std::string team{};  // In place of `applications`, selects those that the team has at the time of each request.

  // Returns true if the access key works only while its creator would still be allowed to create it.
  bool requires_creator_permissions() const { return delegated || role != Role::viewer; }
};

// Returns true for admin and auditor. An access key with such a role has no scope, and takes a global administrator.
constexpr bool is_installation_key_role(Role role) noexcept {
  return role == Role::admin || role == Role::auditor;
}

// Returns how history, audit records and messages refer to an access key: "key:ck_5c0e" or "key:shop-ci:ck_5c0e".
std::string format_access_key_actor(std::string_view id, std::string_view name);
struct AccessKeyActor {
  std::string_view id, name;
};
// Inverts format_access_key_actor(). Returns views into `actor`, which are empty if it is not an access key.
AccessKeyActor parse_access_key_actor(std::string_view actor);

// Returns true during an access key's last 14 days, or the last third of its lifetime if that is shorter. Returns false
// if it has already expired or its whole lifetime is under a day.
bool is_expiring_soon(Timestamp created_at, std::optional<Timestamp> expires_at, Timestamp now);

// Returns the permissions that a user needs, in each of an access key's scopes, to create it.
std::vector<Permission> permissions_to_create_access_key(Role role, bool can_read_secrets);

// Returns true if `is_denied` holds for any of permissions_to_create_access_key() in any of the access key's scopes.
bool is_access_key_creation_denied(const AccessKey& key,
                                   const std::function<bool(Permission, const AccessScope&)>& is_denied);

// Returns one scope per application, or a single one for the key's team or its whole environment.
std::vector<AccessScope> access_key_scopes(const AccessKey& key);

}  // namespace cc
