// Teams: who belongs to them, the roles that this gives, and their rules. docs/users/teams.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "model/freeze.h"
#include "model/roles.h"
#include "model/rollout.h"
#include "model/types.h"

namespace cc {

// A user, or a group of the directory or the provider. Names are compared exactly.
struct TeamMember {
  std::string name;
  bool is_admin = false;  // runs the team: has team_admin_grant() it
  auto operator<=>(const TeamMember&) const = default;
};

// What a team requires for its applications in one environment, in addition to the rules of the environment. The
// members are those of Environment.
struct TeamRules {
  std::string environment;
  std::uint32_t approvals = 0;
  std::vector<FreezeWindow> freezes{};
  std::optional<RequiredRolloutSteps> steps{};
  bool operator==(const TeamRules&) const = default;
};

// Its applications are those that name it: Application::team.
struct Team {
  std::string name;
  std::string description{};
  std::vector<TeamMember> members{};  // users that exist, by name
  std::vector<TeamMember> groups{};   // by name
  std::vector<Grant> grants{};        // all members have them; the scope need not be the team
  std::vector<TeamRules> rules{};     // by environment; only those that require something
  Revision revision = 0;
  Timestamp created_at{};
  bool operator==(const Team&) const = default;
};

// The role admin for the applications of the team, in all environments.
Grant team_admin_grant(const std::string& team_name);

// What a member of the team has by being one.
std::vector<Grant> team_member_grants(const Team& team, bool is_admin);

// The team whose rules apply to the shared config with this name; empty: none. A config without an owner has the rules
// of the one that it can override for clients: "redis-prod.yaml" and "redis.properties" those of "redis.yaml".
std::string_view find_governing_team(const TeamByConfigName& owners, const std::string& config_name);

// A grant, and why a user has it.
struct GrantWithSource {
  Grant grant;
  std::string team{};   // empty: it is the user's own
  std::string group{};  // that makes the user a member of the team; empty: the team names the user
  auto operator<=>(const GrantWithSource&) const = default;
};

// Finds the teams of users, at a cost that does not depend on the number of teams. Does not look at User::disabled.
class MembershipIndex {
 public:
  struct Membership {
    const Team* team = nullptr;
    std::string_view group{};  // empty: the team names the user
    bool is_admin = false;
  };

  // requires: `teams` outlives this object, unchanged
  explicit MembershipIndex(const std::vector<Team>& teams);

  // A team occurs once for each way in which the user belongs to it.
  std::vector<Membership> find_memberships(const User& user) const;
  // The user's own grants, then those of its teams. A grant occurs once for each reason.
  std::vector<GrantWithSource> grants_with_sources(const User& user) const;
  // The same without reasons, each once. All permissions of a user follow from these.
  std::vector<Grant> effective_grants(const User& user) const;

 private:
  std::unordered_map<std::string_view, std::vector<Membership>> memberships_by_user_, memberships_by_group_;
};

}  // namespace cc
