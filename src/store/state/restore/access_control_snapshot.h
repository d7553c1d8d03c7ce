// Keeps a restore from bringing back access that was revoked after the backup. The restored state allows only what both
// the backup and the later state allow.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/result.h"
#include "model/types.h"

namespace cc::state {

class ApplyContext;
class Database;

// The access that a later state of the cluster allows.
struct AccessControlSnapshot {
  struct Account {
    std::int64_t created_at_ms = 0;  // Unix time; distinguishes the user from an earlier one with the same name
    bool disabled = false;
    std::string password_hash;     // empty if unchanged since the backup
    std::string encoded_groups{};  // one per line
    bool disabled_by_directory = false;
    std::string external_id{};  // User::external_account
  };
  struct AccessKeyInfo {
    std::string encrypted_key;         // AccessKey::token
    std::string encoded_applications;  // one per line
    bool operator==(const AccessKeyInfo&) const = default;
  };
  struct RoleGrant {
    std::string grantee, role, environment, application, team;
    auto operator<=>(const RoleGrant&) const = default;
  };
  struct TeamMembership {
    std::string team;
    bool is_group = false;
    std::string member_name;
    bool is_admin = false;
    auto operator<=>(const TeamMembership&) const = default;
  };
  std::map<std::string, Account> accounts_by_name;
  std::set<RoleGrant> grants;
  std::map<std::string, AccessKeyInfo> access_keys_by_id;  // excludes revoked ones
  std::set<std::string> subscription_hashes;               // hashes of each subscription's name and receiver
  // Numbers of the changes whose approvals have ended.
  std::set<ChangeNumber> closed_changes, sent_back_changes;
  std::string wrapped_keyring;  // see store/encryption/keyring.h; empty if there is none
  std::set<TeamMembership> team_members{};
  std::set<RoleGrant> team_grants{};  // `grantee` is the team that has the role
  // Application::anonymous_read_environments and shared_secret_environments, as "environment/application".
  std::set<std::string> anonymous_read_scopes{}, shared_secret_scopes{};
};

// Reads the snapshot from the later state. Omits the password hashes of users unchanged since `backup_revision`.
AccessControlSnapshot read_access_control_snapshot(Database& database, Revision backup_revision);

// Revokes and audits all access that `snapshot` does not allow, and adopts its passwords and keyring. Grants nothing,
// unless no administrator would be left: then it adds the administrators of `snapshot`, and fails if it cannot.
Result<> restrict_access_to_snapshot(ApplyContext& context, const AccessControlSnapshot& snapshot);

}  // namespace cc::state
