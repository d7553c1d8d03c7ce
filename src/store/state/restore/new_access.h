// Discards the access that was granted after a backup, for a restore after an intrusion. Afterward the state allows
// only what both the backup and the present allow.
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

// The access that a state allows.
struct AccessControlSnapshot {
  struct Account {
    std::int64_t created_at_ms = 0;  // Unix time; distinguishes the user from an earlier one with the same name
    bool disabled = false;
    std::string encoded_groups{};  // one per line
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
  std::set<std::string> access_key_ids;       // excludes revoked ones
  std::set<std::string> subscription_hashes;  // hashes of each subscription's name and receiver
  std::set<TeamMembership> team_members{};
  std::set<RoleGrant> team_grants{};  // `grantee` is the team that has the role
  std::map<std::string, Application> applications{};
  std::set<std::string> open_environments{};  // those that can be read without a credential
};

AccessControlSnapshot read_access_control_snapshot(Database& database);

// Revokes and audits all access that `backup` does not allow. An application that has changed teams returns to that of
// the backup. If no administrator would be left, it makes "admin" one, without a password, and returns true.
Result<bool> discard_new_access(ApplyContext& context, const AccessControlSnapshot& backup);

}  // namespace cc::state
