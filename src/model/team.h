// Teams, their members, the grants that membership confers, and their change rules. See docs/users/teams.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "model/changes/steps.h"
#include "model/freeze.h"
#include "model/roles.h"
#include "model/types.h"

namespace cc {

// A user, or a group from LDAP or single sign-on. Names are compared exactly.
struct TeamMember {
  std::string name;
  bool is_admin = false;  // Team administrators also get team_admin_grant().
  auto operator<=>(const TeamMember&) const = default;
};

// Rules that a team imposes on its applications in one environment, on top of the environment's own. See Environment
// for the meaning of the fields.
struct TeamRules {
  std::string environment;
  std::uint32_t approvals = 0;
  std::vector<FreezeWindow> freezes{};
  std::optional<Steps> steps{};
  // Publishers may undo the latest change of an application without approvals and in freeze times. This is the one rule
  // that relaxes the environment's, so it needs Environment::allow_quick_rollback.
  bool quick_rollback = false;
  bool operator==(const TeamRules&) const = default;
};

// Returns the rules as those of an environment without a name, in order to merge or compare them.
Environment to_environment_rules(const TeamRules& rules);

// A team does not list its applications. They refer to it through Application::team.
struct Team {
  std::string name;
  std::string description{};
  std::vector<TeamMember> members{};  // Existing users, sorted by name.
  std::vector<TeamMember> groups{};   // Sorted by name.
  std::vector<Grant> grants{};        // Every member gets these. Their scope can extend beyond the team.
  std::vector<TeamRules> rules{};     // Sorted by environment. Entries that require nothing are omitted.
  Revision revision = 0;
  Timestamp created_at{};
  bool operator==(const Team&) const = default;
};

// Returns a grant of the admin role on the team's applications, in all environments.
Grant team_admin_grant(const std::string& team_name);

// Returns the grants that membership in `team` confers.
std::vector<Grant> team_member_grants(const Team& team, bool is_admin);

// Returns the team whose rules govern a shared config, as a view into `team_by_config`, or an empty view. An unowned
// config inherits the rules of a config that it can override in clients: "redis-prod.yaml" and "redis.properties" both
// inherit from "redis.yaml".
std::string_view find_governing_team(const TeamByConfigName& team_by_config, const std::string& config_name);

// A grant, and why a user has it.
struct GrantWithSource {
  Grant grant;
  std::string team{};   // The team that confers the grant, or empty for a direct grant.
  std::string group{};  // The group through which the user is in the team, or empty for a direct member.
  auto operator<=>(const GrantWithSource&) const = default;
};

// Looks up a user's teams in time independent of the number of teams. Ignores User::disabled. Immutable, and safe to
// read from any thread.
class TeamMembershipIndex {
 public:
  struct Membership {
    const Team* team = nullptr;
    std::string_view group{};  // Empty for a direct member.
    bool is_admin = false;
  };

  // `teams` must outlive the index and must not be modified.
  explicit TeamMembershipIndex(const std::vector<Team>& teams);

  // A team occurs once for each way in which the user belongs to it.
  std::vector<Membership> find_memberships(const User& user) const;
  // Returns the user's direct grants, followed by those from teams. A grant appears once per source.
  std::vector<GrantWithSource> grants_with_sources(const User& user) const;
  // Returns the user's direct and team grants without duplicates. They determine all of the user's permissions.
  std::vector<Grant> effective_grants(const User& user) const;

 private:
  std::unordered_map<std::string_view, std::vector<Membership>> memberships_by_user_, memberships_by_group_;
};

}  // namespace cc
