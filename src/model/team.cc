#include "model/team.h"

#include <set>
#include <utility>

namespace cc {

Environment to_environment_rules(const TeamRules& rules) {
  return {.approvals = rules.approvals,
          .freezes = rules.freezes,
          .steps = rules.steps,
          .allow_quick_rollback = rules.quick_rollback};
}

Grant team_admin_grant(const std::string& team_name) {
  return {.role = Role::admin, .scope = {.environment = {}, .application = {}, .team = team_name}};
}

std::vector<Grant> team_member_grants(const Team& team, bool is_admin) {
  std::vector<Grant> grants = team.grants;
  if (is_admin) grants.push_back(team_admin_grant(team.name));
  return grants;
}

std::string_view find_governing_team(const TeamByConfigName& team_by_config, const std::string& config_name) {
  if (const auto exact = team_by_config.find(config_name); exact != team_by_config.end()) return exact->second;
  const auto strip_extension = [](std::string_view name) { return name.substr(0, name.rfind('.')); };
  const std::string_view stem = strip_extension(config_name);
  std::string_view team;
  std::size_t best_length = 0;
  for (const auto& [name, owner] : team_by_config) {
    const std::string_view owned = strip_extension(name);
    if (owned.size() <= best_length || !stem.starts_with(owned) || (stem != owned && stem[owned.size()] != '-'))
      continue;
    team = owner;
    best_length = owned.size();
  }
  return team;
}

TeamMembershipIndex::TeamMembershipIndex(const std::vector<Team>& teams) {
  for (const Team& team : teams) {
    for (const TeamMember& member : team.members)
      memberships_by_user_[member.name].push_back({.team = &team, .group = {}, .is_admin = member.is_admin});
    for (const TeamMember& group : team.groups)
      memberships_by_group_[group.name].push_back({.team = &team, .group = group.name, .is_admin = group.is_admin});
  }
}

std::vector<TeamMembershipIndex::Membership> TeamMembershipIndex::find_memberships(const User& user) const {
  std::vector<Membership> found;
  if (const auto it = memberships_by_user_.find(user.name); it != memberships_by_user_.end()) found = it->second;
  for (const std::string& group : user.groups) {
    if (const auto it = memberships_by_group_.find(group); it != memberships_by_group_.end())
      found.insert(found.end(), it->second.begin(), it->second.end());
  }
  return found;
}

std::vector<GrantWithSource> TeamMembershipIndex::grants_with_sources(const User& user) const {
  std::vector<GrantWithSource> grants;
  grants.reserve(user.grants.size());
  for (const Grant& grant : user.grants)
    grants.push_back({.grant = grant});
  for (const Membership& membership : find_memberships(user)) {
    for (Grant& grant : team_member_grants(*membership.team, membership.is_admin))
      grants.push_back(
          {.grant = std::move(grant), .team = membership.team->name, .group = std::string(membership.group)});
  }
  return grants;
}

std::vector<Grant> TeamMembershipIndex::effective_grants(const User& user) const {
  std::vector<Grant> grants;
  std::set<Grant> seen;
  for (GrantWithSource& entry : grants_with_sources(user)) {
    if (seen.insert(entry.grant).second) grants.push_back(std::move(entry.grant));
  }
  return grants;
}

}  // namespace cc
