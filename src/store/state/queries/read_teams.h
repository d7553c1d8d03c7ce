// Teams, with their members, grants and rules.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "model/team.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

std::vector<Team> all_teams(Database& database);  // by name
std::optional<Team> find_team(Database& database, const std::string& name);
// The rules of one team, by environment.
std::vector<TeamRules> rules_of_team(Database& database, const std::string& team);

}  // namespace cc::state
