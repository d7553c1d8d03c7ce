#include "store/state/tables/team_rows.h"

#include <map>
#include <utility>

#include "store/state/sqlite/table_statements.h"
#include "store/state/tables/grant_rows.h"
#include "store/state/tables/rule_columns.h"

namespace cc::state {
namespace {

// Without members, groups, grants and rules.
constexpr auto kTeamTable =
    make_table<Team, 4>("team", column("name", &Team::name), column("description", &Team::description),
                        column("revision", &Team::revision), column("created", &Team::created_at));

std::vector<Grant> load_team_grants(Database& database, const std::string& team) {
  return read_grant_rows(database.query(
      "SELECT role, environment, application, team FROM team_grant WHERE holder = ? ORDER BY 1, 2, 3, 4", team));
}

void fill_team_details(Database& database, Team& team) {
  for (RowCursor rows = database.query(
           "SELECT is_group, name, admin FROM team_member WHERE team = ? ORDER BY is_group, name", team.name);
       rows.next();) {
    (rows.get_bool(0) ? team.groups : team.members)
        .push_back({.name = rows.get_string(1), .is_admin = rows.get_bool(2)});
  }
  team.grants = load_team_grants(database, team.name);
  team.rules = load_team_rules(database, team.name);
}

}  // namespace

std::vector<Team> load_teams(Database& database) {
  std::vector<Team> teams = load_rows<kTeamTable, "ORDER BY name">(database);
  for (Team& team : teams)
    fill_team_details(database, team);
  return teams;
}

std::optional<Team> find_team(Database& database, const std::string& name) {
  std::optional<Team> team = find_row<kTeamTable, "WHERE name = ?">(database, name);
  if (team) fill_team_details(database, *team);
  return team;
}

std::vector<TeamRules> load_team_rules(Database& database, const std::string& team) {
  return load_rows<kTeamRulesTable, "WHERE team = ? ORDER BY environment">(database, team);
}

std::vector<Team> load_user_teams(Database& database, const User& user) {
  std::map<std::string, Team> found;
  const auto add = [&](bool is_group, const std::string& name) {
    RowCursor rows =
        database.query("SELECT team, admin FROM team_member WHERE is_group = ? AND name = ?", is_group, name);
    while (rows.next()) {
      Team& team = found[rows.get_string(0)];
      (is_group ? team.groups : team.members).push_back({.name = name, .is_admin = rows.get_bool(1)});
    }
  };
  add(false, user.name);
  for (const std::string& group : user.groups)
    add(true, group);
  std::vector<Team> teams;
  teams.reserve(found.size());
  for (auto& [name, team] : found) {
    team.name = name;
    team.grants = load_team_grants(database, name);
    teams.push_back(std::move(team));
  }
  return teams;
}

}  // namespace cc::state
