// Teams, their members and their grants. Their rules are in apply_environments.cc.
#include <algorithm>
#include <set>

#include "model/errors.h"
#include "model/scope_phrase.h"
#include "model/team.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/dependents.h"
#include "store/state/apply/environment_rows.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/grant_change.h"
#include "store/state/apply/json_text.h"
#include "store/state/errors.h"
#include "store/state/queries/read_teams.h"

namespace cc::state {
namespace {

// All nodes keep all teams in memory, and each check of a permission looks at the grants of the caller.
constexpr std::size_t kMaxGroupsOfTeam = 100, kMaxGrantsOfTeam = 100;

Result<Team> existing_team(ApplyContext& context, const std::string& name) {
  std::optional<Team> team = find_team(context.db, name);
  if (!team) return fail(errors::TeamNotFound{.name = name});
  return *std::move(team);
}

// As touch_owned_subscriptions(), for all members.
void touch_subscriptions_of_members(ApplyContext& context, const std::string& team) {
  context.db.run(
      "UPDATE subscription SET revision = ?1 WHERE owner IN (SELECT name FROM team_member WHERE team = ?2 AND is_group "
      "= 0) OR EXISTS (SELECT 1 FROM user u CROSS JOIN team_member m WHERE u.name = subscription.owner AND m.team = ?2 "
      "AND m.is_group = 1 AND instr(char(10) || u.group_names || char(10), char(10) || m.name || char(10)) > 0)",
      context.revision(), team);
}

std::string describe_team_member(bool is_group, const TeamMember& member) {
  return json_text({{is_group ? "group" : "user", member.name}, {"admin", member.admin}});
}

Result<> check_new_team_member(ApplyContext& context, const Team& team, const log::ChangeTeamMember& what,
                               bool is_known) {
  std::set<Grant> checked;
  for (const log::ChangeTeamMember::Checked& one : what.checked()) {
    TRY(const Role role, parse_role(one.role()));
    checked.insert(Grant{.role = role, .scope = scope_of_command(one.scope())});
  }
  if (!std::ranges::all_of(team.grants, [&](const Grant& grant) { return checked.contains(grant); }))
    return context.refuse_outdated(errors::TeamHasNewGrant{.name = team.name});
  if (is_known) return {};
  if (what.group()) {
    if (team.groups.size() < kMaxGroupsOfTeam) return {};
    return fail(errors::TooManyGroupsOfTeam{.name = team.name, .limit = kMaxGroupsOfTeam});
  }
  // Otherwise whoever gets the name later would be a member.
  if (context.db.query("SELECT 1 FROM user WHERE name = ?", what.name()).next()) return {};
  return fail(errors::NewMemberNotFound{.name = what.name()});
}

}  // namespace

Result<> require_team(ApplyContext& context, const std::string& name) {
  if (context.db.query("SELECT 1 FROM team WHERE name = ?", name).next()) return {};
  return fail(errors::TeamNotFound{.name = name});
}

void touch_team(ApplyContext& context, const std::string& name) {
  context.db.run("UPDATE team SET revision = ? WHERE name = ?", context.revision(), name);
  context.cursor.changes.identity = true;
}

Result<> apply(ApplyContext& context, const log::PutTeam& what) {
  const std::optional<Team> before = find_team(context.db, what.name());
  context.set_action(before && !what.create_only() ? AuditAction::team_update : AuditAction::team_create, what.name());
  if (before && what.create_only()) return fail(errors::TeamExists{.name = what.name()});
  if (before && (!what.has_description() || what.description() == before->description)) {
    context.audit_unchanged();
    return {};
  }
  context.db.run("REPLACE INTO team VALUES (?, ?, ?, ?)", what.name(), what.description(), context.revision(),
                 milliseconds(before ? before->created : context.now()));
  context.outcome.set_created(!before);
  context.cursor.changes.identity = true;
  context.audit_change(before ? json_text({{"description", before->description}}) : "",
                       json_text({{"description", what.description()}}));
  return {};
}

Result<> apply(ApplyContext& context, const log::DeleteTeam& what) {
  const std::string& name = what.name();
  context.set_action(AuditAction::team_delete, name);
  TRY(const Team before, existing_team(context, name));
  if (Rows rows = context.db.query("SELECT name FROM application WHERE team = ? ORDER BY name", name); rows.next())
    return fail(errors::TeamHasApplications{.name = name, .application = rows.text(0)});
  for (Rows rows = context.db.query("SELECT name FROM application WHERE config_teams <> '' ORDER BY name");
       rows.next();) {
    const Application shared = find_application(context.db, rows.text(0)).value_or(Application{});
    for (const auto& [config, team] : shared.config_teams) {
      if (team == name) return fail(errors::TeamOwnsConfig{.name = name, .config = config, .application = shared.name});
    }
  }
  touch_subscriptions_of_members(context, name);
  // Grants for its applications would apply to a new team with the same name.
  context.db.run("UPDATE user SET revision = ? WHERE name IN (SELECT user FROM role_grant WHERE team = ?)",
                 context.revision(), name);
  context.db.run("UPDATE team SET revision = ? WHERE name IN (SELECT holder FROM team_grant WHERE team = ?)",
                 context.revision(), name);
  int grants = context.db.run("DELETE FROM role_grant WHERE team = ?", name);
  grants += context.db.run("DELETE FROM team_grant WHERE holder = ?1 OR team = ?1", name);
  context.db.run("DELETE FROM team_member WHERE team = ?", name);
  context.db.run("DELETE FROM team_rule WHERE team = ?", name);
  context.db.run("DELETE FROM team WHERE name = ?", name);
  context.cursor.changes.identity = true;
  context.audit_change(json_text({{"description", before.description}}),
                       grants == 0 ? "" : json_text({{"removed_grants", grants}}));
  return {};
}

Result<> apply(ApplyContext& context, const log::ChangeTeamMember& what) {
  context.set_action(what.remove() ? AuditAction::team_remove_member : AuditAction::team_add_member, what.team());
  TRY(const Team team, existing_team(context, what.team()));
  Team changed = team;
  std::vector<TeamMember>& all = what.group() ? changed.groups : changed.members;
  const auto at = std::ranges::find(all, what.name(), &TeamMember::name);
  const std::optional<TeamMember> before = at == all.end() ? std::nullopt : std::optional(*at);
  const TeamMember after{.name = what.name(), .admin = what.admin()};
  if (what.remove()) {
    if (!before) return fail(errors::TeamMemberNotFound{.team = team.name, .name = what.name()});
    all.erase(at);
    list_dependents_of_team(context, team, changed);
    touch_subscriptions_of_members(context, team.name);
    context.db.run("DELETE FROM team_member WHERE team = ? AND is_group = ? AND name = ?", team.name, what.group(),
                   what.name());
  } else {
    TRYV(check_new_team_member(context, team, what, before.has_value()));
    if (before == after) {
      context.audit_unchanged();
      return {};
    }
    if (before && before->admin) {
      *at = after;
      list_dependents_of_team(context, team, changed);
    }
    context.db.run("REPLACE INTO team_member VALUES (?, ?, ?, ?)", team.name, what.group(), what.name(), what.admin());
    touch_subscriptions_of_members(context, team.name);
  }
  touch_team(context, team.name);
  context.audit_change(before ? describe_team_member(what.group(), *before) : "",
                       what.remove() ? "" : describe_team_member(what.group(), after));
  return {};
}

Result<> apply(ApplyContext& context, const log::ChangeTeamGrant& what) {
  context.set_action(what.revoke() ? AuditAction::team_revoke : AuditAction::team_grant, what.team());
  TRY(const Team team, existing_team(context, what.team()));
  TRY(const Role role, parse_role(what.role()));
  const Grant grant{.role = role, .scope = scope_of_command(what.scope())};
  const Scope& scope = grant.scope;
  const bool there = std::ranges::find(team.grants, grant) != team.grants.end();
  if (what.revoke()) {
    if (!there)
      return fail(errors::TeamGrantNotFound{.name = team.name, .role = what.role(), .scope = scope_phrase(scope)});
    Team changed = team;
    std::erase(changed.grants, grant);
    list_dependents_of_team(context, team, changed);
    context.db.run(
        "DELETE FROM team_grant WHERE holder = ? AND role = ? AND environment = ? AND application = ? AND team = ?",
        team.name, what.role(), scope.environment, scope.application, scope.team);
  } else {
    TRYV(require_scope(context, scope));
    if (there) {
      context.audit_unchanged();
      return {};
    }
    if (team.grants.size() >= kMaxGrantsOfTeam)
      return fail(errors::TooManyGrantsOfTeam{.name = team.name, .limit = kMaxGrantsOfTeam});
    context.db.run("INSERT INTO team_grant VALUES (?, ?, ?, ?, ?)", team.name, what.role(), scope.environment,
                   scope.application, scope.team);
  }
  if (allows(role, Permission::manage_applications)) touch_subscriptions_of_members(context, team.name);
  touch_team(context, team.name);
  context.audit_change(what.revoke() ? describe_grant(grant) : "", what.revoke() ? "" : describe_grant(grant));
  return {};
}

}  // namespace cc::state
