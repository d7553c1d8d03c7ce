#include "store/state/queries/read_grants.h"

#include <algorithm>

namespace cc::state {

std::vector<Grant> grants_of(Database& database, const std::string& user) {
  std::vector<Grant> grants;
  Rows rows = database.query(
      "SELECT g.role, g.environment, g.application, g.team FROM role_grant g JOIN user u ON u.name = g.user "
      "WHERE g.user = ? AND u.disabled = 0",
      user);
  while (rows.next()) {
    if (const auto role = parse_role(rows.view(0))) {
      grants.push_back(
          {.role = *role,
           .scope = {.environment = rows.text(1), .application = rows.text(2), .team = rows.text(3)}});
    }
  }
  return grants;
}

bool is_granted(Database& database, const std::vector<Grant>& grants, Permission permission,
                std::string_view environment, std::string_view application) {
  const auto covers = [](const std::string& scope, std::string_view name) { return scope.empty() || scope == name; };
  const auto covers_team = [&](const std::string& team) {
    return team.empty() || database
                                     .query("SELECT 1 FROM application WHERE name = ? AND team = ?",
                                            std::string(application), team)
                                     .next();
  };
  if (permission == Permission::reveal && !is_granted(database, grants, Permission::read, environment, application))
    return false;
  return std::ranges::any_of(grants, [&](const Grant& grant) {
    return allows(grant.role, permission) && covers(grant.scope.environment, environment) &&
           covers(grant.scope.application, application) && covers_team(grant.scope.team);
  });
}

bool lacks_permission(Database& database, const std::string& user, Permission permission, std::string_view environment,
                      std::string_view application) {
  return !is_granted(database, grants_of(database, user), permission, environment, application) &&
         database.query("SELECT 1 FROM user WHERE name = ?", user).next();
}

}  // namespace cc::state
