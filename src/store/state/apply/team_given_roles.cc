#include "store/state/apply/team_given_roles.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "model/audit_action.h"
#include "model/roles.h"
#include "model/team.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/dependents.h"
#include "store/state/command_version.h"
#include "store/state/commands/grant_change.h"
#include "store/state/sqlite/database.h"
#include "store/state/tables/grant_rows.h"
#include "store/state/tables/team_rows.h"

namespace cc::state {
namespace {

// Counts members through a group, and disabled users.
bool is_member_of_team(Database& database, const std::string& user, const std::string& team) {
  return database.has_row(
      "SELECT 1 FROM user u CROSS JOIN team_member m WHERE u.name = ? AND m.team = ? AND iif(m.is_group, "
      "instr(char(10) || u.group_names || char(10), char(10) || m.name || char(10)) > 0, m.name = u.name)",
      user, team);
}

}  // namespace

std::string find_giving_team(ApplyContext& context, const std::string& user, const AccessScope& scope) {
  if (!context.supports_command_version(kCommandVersion21)) return "";
  const std::optional<User> actor = find_enabled_user(context.db, context.command.actor());
  if (!actor) return "";
  const auto allows_granting = [&](const std::vector<Grant>& grants) {
    return is_granted(context.db, grants, Permission::manage_users, scope);
  };
  if (allows_granting(load_roles_given_by(context.db, actor->name, ""))) return "";
  for (const Team& team : load_user_teams(context.db, *actor)) {
    const bool is_admin = std::ranges::any_of(team.members, &TeamMember::is_admin) ||
                          std::ranges::any_of(team.groups, &TeamMember::is_admin);
    const bool is_source = allows_granting(team_member_grants(team, is_admin)) ||
                           allows_granting(load_roles_given_by(context.db, actor->name, team.name));
    if (is_source && is_member_of_team(context.db, user, team.name)) return team.name;
  }
  return "";
}

bool is_given_by_team(Database& database, const std::string& user, const Grant& grant) {
  return database.has_row(
      "SELECT 1 FROM role_grant WHERE user = ? AND role = ? AND environment = ? AND application = ? AND team = ? AND "
      "given_by <> ''",
      user, std::string(to_string(grant.role)), grant.scope.environment, grant.scope.application, grant.scope.team);
}

std::vector<Grant> load_roles_given_by(Database& database, const std::string& user, const std::string& team) {
  return read_grant_rows(database.query(
      "SELECT role, environment, application, team FROM role_grant WHERE user = ? AND given_by = ? ORDER BY 1, 2, 3, 4",
      user, team));
}

void end_roles_of_former_members(ApplyContext& context) {
  std::vector<std::pair<std::string, std::string>> holders;
  for (RowCursor rows =
           context.db.query("SELECT DISTINCT user, given_by FROM role_grant WHERE given_by <> '' ORDER BY 1, 2");
       rows.next();)
    holders.emplace_back(rows.get_string(0), rows.get_string(1));
  for (const auto& [user, team] : holders) {
    if (is_member_of_team(context.db, user, team)) continue;
    for (const Grant& grant : load_roles_given_by(context.db, user, team))
      context.audit_change(AuditAction::grant_revoke, user, grant_to_audit_json(grant), "");
    context.db.execute("DELETE FROM role_grant WHERE user = ? AND given_by = ?", user, team);
    context.db.execute("UPDATE user SET revision = ? WHERE name = ?", context.get_or_assign_revision(), user);
    bump_owned_subscription_revisions(context, user);
    context.apply_state.pending_changes.identity_changed = true;
  }
}

}  // namespace cc::state
