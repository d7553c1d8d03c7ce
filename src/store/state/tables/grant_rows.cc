#include "store/state/tables/grant_rows.h"

#include <algorithm>

#include "model/team.h"
#include "store/state/tables/environment_rows.h"
#include "store/state/tables/record_table.h"
#include "store/state/tables/team_rows.h"

namespace cc::state {

std::vector<Grant> read_grant_rows(RowCursor rows) {
  std::vector<Grant> grants;
  while (rows.next()) {
    const auto role = parse_role(rows.get_string_view(0));
    if (!role) continue;
    grants.push_back(
        {.role = *role,
         .scope = {.environment = rows.get_string(1), .application = rows.get_string(2), .team = rows.get_string(3)}});
  }
  return grants;
}

std::optional<User> find_enabled_user(Database& database, const std::string& name) {
  RowCursor rows = database.query("SELECT group_names FROM user WHERE name = ? AND disabled = 0", name);
  if (!rows.next()) return std::nullopt;
  User user;
  user.name = name;
  user.groups = LineListCodec::parse(rows.get_string_view(0));
  user.grants = read_grant_rows(
      database.query("SELECT role, environment, application, team FROM role_grant WHERE user = ?", name));
  return user;
}

std::vector<Grant> load_effective_grants(Database& database, const std::string& user) {
  const std::optional<User> found = find_enabled_user(database, user);
  if (!found) return {};
  const std::vector<Team> teams = load_user_teams(database, *found);
  return TeamMembershipIndex(teams).effective_grants(*found);
}

bool is_granted(Database& database, const std::vector<Grant>& grants, Permission permission,
                std::string_view environment, std::string_view application, std::string_view config_name) {
  const auto covers = [](const std::string& scope, std::string_view name) { return scope.empty() || scope == name; };
  const bool has_team = std::ranges::any_of(grants, [](const Grant& grant) { return !grant.scope.team.empty(); });
  const std::optional<Application> found =
      has_team ? find_application(database, std::string(application)) : std::nullopt;
  const auto covers_team = [&](const std::string& team) {
    if (team.empty()) return true;
    if (!found) return false;
    const auto owner = found->config_teams.find(std::string(config_name));
    return found->team == team ||
           (applies_to_team_shared_configs(permission) && owner != found->config_teams.end() && owner->second == team);
  };
  // The owners of a shared config read it without a grant for its application.
  if (permission == Permission::reveal && !is_granted(database, grants, Permission::read, environment, application) &&
      !is_granted(database, grants, Permission::read_draft, environment, application, config_name))
    return false;
  return std::ranges::any_of(grants, [&](const Grant& grant) {
    return grant_allows(grant, permission) && covers(grant.scope.environment, environment) &&
           covers(grant.scope.application, application) && covers_team(grant.scope.team);
  });
}

bool is_granted(Database& database, const std::vector<Grant>& grants, Permission permission, const AccessScope& scope) {
  if (scope.team.empty()) return is_granted(database, grants, permission, scope.environment, scope.application);
  if (permission == Permission::reveal && !is_granted(database, grants, Permission::read, scope)) return false;
  // Grants for each of its present applications are not enough, because the team can get more.
  return std::ranges::any_of(grants, [&](const Grant& grant) {
    const AccessScope& granted = grant.scope;
    return grant_allows(grant, permission) && granted.application.empty() &&
           (granted.environment.empty() || granted.environment == scope.environment) &&
           (granted.team.empty() || granted.team == scope.team);
  });
}

bool is_user_denied(Database& database, const std::string& user, Permission permission, const AccessScope& scope) {
  return !is_granted(database, load_effective_grants(database, user), permission, scope) &&
         database.has_row("SELECT 1 FROM user WHERE name = ?", user);
}

}  // namespace cc::state
