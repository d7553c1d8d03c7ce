// Roles, their permissions, and their scopes.
#pragma once

#include <array>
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

// unknown: what a client makes of a role of a newer server. It allows nothing, and cannot be parsed.
enum class Role { admin, developer, publisher, operator_, viewer, emergency, secrets, keys, auditor, unknown };
std::string_view to_string(Role role) noexcept;  // "operator" for operator_
Result<Role> parse_role(std::string_view text);

enum class Permission {
  read,    // published content, history, lists
  reveal,  // the content of secret configs; only where there is also `read`
  read_draft,
  edit_draft,
  publish,              // publish, roll back, import
  remove,               // delete a config
  manage_applications,  // applications, clusters
  manage_environments,
  manage_users,  // users and grants
  manage_keys,   // access keys
  read_audit,
  operate,    // cluster, backups, maintenance
  emergency,  // publish past approvals and freeze times
  inspect,    // see users, teams, access keys, rules, who has access, and change requests without their contents
};
std::string_view to_string(Permission permission) noexcept;
inline constexpr std::array kAllPermissions{
    Permission::read,         Permission::reveal,      Permission::read_draft,          Permission::edit_draft,
    Permission::publish,      Permission::remove,      Permission::manage_applications, Permission::manage_environments,
    Permission::manage_users, Permission::manage_keys, Permission::read_audit,          Permission::operate,
    Permission::emergency,    Permission::inspect};

// admin: all permissions. publisher: read, drafts, publish, remove. developer: read, drafts. viewer: read. operator:
// operate, read_audit; can read only the status, no configs. auditor: inspect, read_audit. The others are additions
// to these roles, with one permission each: emergency, secrets (reveal), keys (manage_keys).
bool role_allows(Role role, Permission permission) noexcept;

// Whether a role for the applications of a team has the permission also for the shared configs that the team owns.
// Not `reveal`: an encrypted value of another shared config could be copied into one of them.
constexpr bool applies_to_owned_configs(Permission permission) noexcept {
  return permission == Permission::read_draft || permission == Permission::edit_draft ||
         permission == Permission::publish || permission == Permission::remove;
}

// The scope of a grant. Empty fields match everything. Environment and application may be combined.
struct Scope {
  std::string environment, application;
  std::string team{};  // the applications of this team; not together with `application`
  auto operator<=>(const Scope&) const = default;
  std::string to_string() const;  // "everywhere", "environment prod", "environment prod, application shop"
};

struct Grant {
  Role role = Role::viewer;
  Scope scope;
  auto operator<=>(const Grant&) const = default;
};

struct User {
  std::string name;
  std::string display_name;
  // Argon2id, or imported bcrypt; never sent to clients. Encrypted in the state. Empty: none, or this is an observer.
  std::string password_hash;
  bool disabled = false;
  std::vector<Grant> grants;  // its own; teams give more: Memberships (model/team.h)
  Timestamp created_at{};
  Revision token_epoch = 0;  // a change, such as a new password, ends all sessions
  Revision revision = 0;
  std::string
      external_account{};  // identifies the account at the provider of single sign-on or in the directory; empty: none
  std::vector<std::string> groups{};  // of that account at its last login or check; sorted
  Timestamp password_reset_at{};  // when its password was set on the machine of a node; 0: it was set in another way
  bool disabled_by_directory = false;  // and not by an administrator; so it ends when the account is active again
};

// A credential for programs. With the role viewer, the usual case: reads and watches its applications and the shared
// one. With another role: has the permissions of that role in its scope, and sees what such users see; for pipelines.
struct AccessKey {
  std::string id;           // public part, "ck_…"
  std::string secret_hash;  // SHA-256 hex of the whole key text, or a rule (model/workload_rule.h)
  std::string token;        // the whole key. Encrypted in the state. Empty: this node cannot decrypt it
  std::string description;
  std::vector<std::string> applications;  // sorted; empty for all, and then there is an environment
  std::string environment;                // empty for all
  std::vector<std::string> allowed_ips;   // CIDR ranges or single addresses; empty for any
  std::optional<Timestamp> expires_at;
  bool revoked = false;
  std::string created_by;
  Timestamp created_at{};
  Revision revision = 0;
  Role role = Role::viewer;
  bool paused = false;           // not valid at the moment: it depends on its creator, who may not create it now
  bool can_read_secrets = true;  // reads secret configs and encrypted values; only with the role viewer
  bool delegated = false;        // created with the role keys, not by an administrator of its scope
  std::string name{};            // for people; may be empty, need not be unique, and never changes

  // Only the keys that administrators create for applications outlast the permissions of their creator.
  bool depends_on_creator() const { return delegated || role != Role::viewer; }
};

// What history, audit records and messages call an access key: "key:ck_5c0e", with a name "key:shop-ci:ck_5c0e".
std::string format_access_key_actor(std::string_view id, std::string_view name);
// The reverse. The parts refer to `actor`; both are empty if it is no access key.
struct AccessKeyActor {
  std::string_view id, name;
};
AccessKeyActor parse_access_key_actor(std::string_view actor);

// Whether an access key is in its last 14 days, or in the last third of its life if that is shorter. Never for one that
// was made for less than a day, or has expired.
bool is_expiring_soon(Timestamp created_at, std::optional<Timestamp> expires_at, Timestamp now);

// What a user needs in each scope of an access key to create it.
std::vector<Permission> key_creation_permissions(Role role, bool can_read_secrets);

// Whether `is_missing` is true for one of these permissions in one of the key's scopes.
bool is_missing_key_creation_permission(const AccessKey& key,
                                        const std::function<bool(Permission, const Scope&)>& is_missing);

// The scopes of an access key: one for each application, or one for all of them.
std::vector<Scope> access_key_scopes(const std::string& environment, const std::vector<std::string>& applications);

}  // namespace cc
