// Reads teams with their members, grants and rules.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "model/team.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

std::vector<Team> load_teams(Database& database);  // sorted by name
std::optional<Team> find_team(Database& database, const std::string& name);
// Returns the team's rules, sorted by environment.
std::vector<TeamRules> load_team_rules(Database& database, const std::string& team);
// Returns the user's teams, with only the data that TeamMembershipIndex needs for this user.
std::vector<Team> load_user_teams(Database& database, const User& user);

}  // namespace cc::state
