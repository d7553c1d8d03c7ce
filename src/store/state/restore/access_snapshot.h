// Access that has ended since a backup does not come back with a restore. The restored state allows only what both the
// backup and the later state allow.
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
struct AccessSnapshot {
  struct Account {
    std::int64_t created_at_ms = 0;  // Unix milliseconds; tells the user from an earlier one with the same name
    bool disabled = false;
    std::string password_hash;  // empty: it has not changed since the backup
    std::string groups{};       // one per line
    bool disabled_by_directory = false;
    std::string external_id{};  // User::account
  };
  struct AccessKeyInfo {
    std::string encrypted_key;  // AccessKey::text
    std::string applications;   // one per line
    bool operator==(const AccessKeyInfo&) const = default;
  };
  struct RoleGrant {
    std::string grantee, role, environment, application, team;
    auto operator<=>(const RoleGrant&) const = default;
  };
  struct TeamMembership {
    std::string team;
    bool is_group = false;
    std::string name;
    bool is_admin = false;
    auto operator<=>(const TeamMembership&) const = default;
  };
  std::map<std::string, Account> accounts_by_name;  // by name
  std::set<RoleGrant> grants;
  std::map<std::string, AccessKeyInfo> access_keys_by_id;  // those that are not revoked, by id
  std::set<std::string> subscription_hashes;               // for each one, hashes of its name and its receiver
  // Numbers of the change requests whose approvals have ended.
  std::set<std::uint64_t> withdrawn_request_numbers, sent_back_request_numbers;
  std::string wrapped_keyring;  // wrapped (store/encryption/keyring.h); empty: there is none
  std::set<TeamMembership> team_members{};
  std::set<RoleGrant> team_grants{};  // `grantee` is the team that has the role
  // The team of each application, "" for none; and by "application/name" that of each shared config that has one.
  std::map<std::string, std::string> owner_team_by_resource{};
  std::set<std::string> anonymous_read_scopes{};  // "environment/application"
};

// `backup_revision`: the revision of the backup.
AccessSnapshot read_access_snapshot(Database& database, Revision backup_revision);

// Ends all access that `snapshot` does not allow, with audit records, and takes its passwords and its keyring. Enabled
// users and roles are added only if no administrator would be left: those of the administrators of `snapshot`.
Result<> restrict_access_to_snapshot(ApplyContext& context, const AccessSnapshot& snapshot);

}  // namespace cc::state
