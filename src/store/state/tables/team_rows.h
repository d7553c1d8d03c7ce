// Teams, with their members, grants and rules.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "model/team.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

std::vector<Team> load_teams(Database& database);  // by name
std::optional<Team> find_team(Database& database, const std::string& name);
// The rules of one team, by environment.
std::vector<TeamRules> load_team_rules(Database& database, const std::string& team);
// The teams to which the user belongs, with only what Memberships needs for this user.
std::vector<Team> load_user_teams(Database& database, const User& user);

}  // namespace cc::state
