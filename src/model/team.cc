#include "model/team.h"

#include <set>
#include <utility>

namespace cc {

Grant administrator_of(const std::string& team) {
  return {.role = Role::admin, .scope = {.environment = {}, .application = {}, .team = team}};
}

std::vector<Grant> grants_of_member(const Team& team, bool admin) {
  std::vector<Grant> grants = team.grants;
  if (admin) grants.push_back(administrator_of(team.name));
  return grants;
}

std::string_view team_with_rules_for(const ConfigTeams& owners, const std::string& config) {
  if (const auto own = owners.find(config); own != owners.end()) return own->second;
  const auto stem_of = [](std::string_view name) { return name.substr(0, name.rfind('.')); };
  const std::string_view stem = stem_of(config);
  std::string_view team;
  std::size_t longest = 0;
  for (const auto& [name, owner] : owners) {
    const std::string_view owned = stem_of(name);
    if (owned.size() <= longest || !stem.starts_with(owned) || (stem != owned && stem[owned.size()] != '-')) continue;
    team = owner;
    longest = owned.size();
  }
  return team;
}

Memberships::Memberships(const std::vector<Team>& teams) {
  for (const Team& team : teams) {
    for (const TeamMember& member : team.members)
      by_user_[member.name].push_back({.team = &team, .group = {}, .admin = member.admin});
    for (const TeamMember& group : team.groups)
      by_group_[group.name].push_back({.team = &team, .group = group.name, .admin = group.admin});
  }
}

std::vector<Memberships::One> Memberships::of(const User& user) const {
  std::vector<One> found;
  if (const auto at = by_user_.find(user.name); at != by_user_.end()) found = at->second;
  for (const std::string& group : user.groups) {
    if (const auto at = by_group_.find(group); at != by_group_.end())
      found.insert(found.end(), at->second.begin(), at->second.end());
  }
  return found;
}

std::vector<HeldGrant> Memberships::held_by(const User& user) const {
  std::vector<HeldGrant> held;
  held.reserve(user.grants.size());
  for (const Grant& grant : user.grants)
    held.push_back({.grant = grant});
  for (const One& one : of(user)) {
    for (Grant& grant : grants_of_member(*one.team, one.admin))
      held.push_back({.grant = std::move(grant), .team = one.team->name, .group = std::string(one.group)});
  }
  return held;
}

std::vector<Grant> Memberships::effective_grants(const User& user) const {
  std::vector<Grant> grants;
  std::set<Grant> known;
  for (HeldGrant& held : held_by(user)) {
    if (known.insert(held.grant).second) grants.push_back(std::move(held.grant));
  }
  return grants;
}

}  // namespace cc
