#include "store/state/apply/dependents.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "store/state/apply/audit_values.h"
#include "store/state/apply/team_given_roles.h"
#include "store/state/changes/change_rows.h"
#include "store/state/changes/change_users.h"
#include "store/state/changes/transitions.h"
#include "store/state/subscriptions/subscription_rows.h"
#include "store/state/tables/grant_rows.h"
#include "store/state/tables/identity_rows.h"
#include "store/state/tables/team_rows.h"

namespace cc::state {
namespace {

// What a command takes from a user or key.
struct PermissionLoss {
  // `config`: its name; empty for the whole application.
  std::function<bool(Permission, std::string_view environment, std::string_view application, std::string_view config)>
      includes = [](Permission, std::string_view, std::string_view, std::string_view) { return true; };
  // The same for the scope of a key or a subscription, which may be a team.
  std::function<bool(Permission, const AccessScope&)> includes_scope = [](Permission, const AccessScope&) {
    return true;
  };
  // Whether the user lacked a permission before the command.
  std::function<bool(Permission, const AccessScope&)> was_missing = [](Permission, const AccessScope&) {
    return false;
  };
  // The effects that depend on the command.
  std::string_view dependent_keys = "paused", schedules = "ended", approvals = "paused";
};

void report_dependent(ApplyContext& context, std::string_view kind, const std::string& name, const std::string& scope,
                      std::string_view effect) {
  log::Dependent& dependent = *context.outcome.add_dependents();
  dependent.set_kind(std::string(kind));
  dependent.set_name(name);
  dependent.set_scope(scope);
  dependent.set_effect(std::string(effect));
}

std::string stored_key_actor(ApplyContext& context, const std::string& id) {
  return format_access_key_actor(id, context.db.query_string("SELECT name FROM access_key WHERE id = ?", id));
}

std::string dependent_scope(const AccessScope& scope) {
  const std::string application = scope.team.empty() ? scope.application : "team " + scope.team;
  return fmt::format("{}/{}", scope.environment.empty() ? "*" : scope.environment,
                     application.empty() ? "*" : application);
}

bool is_lost_for(const PermissionLoss& loss, Permission permission, const Edit& edit) {
  return loss.includes(permission, edit.address.environment, edit.address.application, edit.address.name);
}

// What the leader would do later in the name of a user or key, whose permissions it checks each time.
void report_automatic_changes(ApplyContext& context, const std::string& actor, const PermissionLoss& loss) {
  const auto loses_publish = [&](const Edit& edit) { return is_lost_for(loss, Permission::publish, edit); };
  for (const Change& change : find_changes_naming(context.db, actor)) {
    if (change.publisher != actor || std::ranges::none_of(change.edits, loses_publish)) continue;
    if (change.is_pending()) {
      report_dependent(context, "scheduled_publish", std::to_string(change.number), change.scope(), loss.schedules);
    } else if (change.has_steps_ahead()) {
      report_dependent(context, "steps", std::to_string(change.number), change.scope(), "paused");
    }
  }
}

void report_created_keys(ApplyContext& context, const std::string& user, const PermissionLoss& loss) {
  std::vector<AccessKey> keys = load_keys_created_by(context.db, user, context.now());
  std::erase_if(keys, [&](const AccessKey& key) {
    return !is_access_key_creation_denied(key, loss.includes_scope) ||
           is_access_key_creation_denied(key, loss.was_missing);
  });
  for (const AccessKey& key : keys) {
    std::string scopes;
    for (const AccessScope& scope : access_key_scopes(key))
      scopes += (scopes.empty() ? "" : ",") + dependent_scope(scope);
    report_dependent(context, "access_key", key.id, scopes,
                     key.requires_creator_permissions() ? loss.dependent_keys : "kept");
  }
  for (const AccessKey& key : keys) {
    if (key.requires_creator_permissions())
      report_automatic_changes(context, stored_key_actor(context, key.id), {.schedules = loss.schedules});
  }
}

void report_owned_subscriptions(ApplyContext& context, const std::string& user, const PermissionLoss& loss) {
  RowCursor rows = context.db.query("SELECT name, environment, application, " CC_SUBSCRIPTION_NEEDS_OWNER
                                    ", team FROM subscription WHERE owner = ? AND until = 0 ORDER BY name",
                                    user);
  while (rows.next()) {
    const AccessScope scope{
        .environment = rows.get_string(1), .application = rows.get_string(2), .team = rows.get_string(4)};
    if (!loss.includes_scope(Permission::manage_applications, scope)) continue;
    report_dependent(context, "subscription", rows.get_string(0), dependent_scope(scope),
                     rows.get_bool(3) ? "paused" : "kept");
  }
}

void report_dependents(ApplyContext& context, const std::string& user, const PermissionLoss& loss) {
  report_created_keys(context, user, loss);
  report_owned_subscriptions(context, user, loss);
  report_automatic_changes(context, user, loss);
  // The approval of a masked content also needs the permission to see it.
  const auto loses_approval = [&](const Edit& edit) {
    return std::ranges::find(edit.approvals, user) != edit.approvals.end() &&
           (is_lost_for(loss, Permission::publish, edit) ||
            (edit.masked && is_lost_for(loss, Permission::reveal, edit)));
  };
  for (const Change& change : find_changes_naming(context.db, user)) {
    if (std::ranges::any_of(change.edits, loses_approval))
      report_dependent(context, "approval", std::to_string(change.number), change.scope(), loss.approvals);
  }
}

// `changed` and `teams`: as the command will leave them.
void report_permission_change_dependents(ApplyContext& context, const User& changed, const std::vector<Team>& teams) {
  const std::string& user = changed.name;
  const std::vector<Grant> before = load_effective_grants(context.db, user);
  const std::vector<Grant> after = TeamMembershipIndex(teams).effective_grants(changed);
  const auto is_lost = [&](Permission permission, std::string_view environment, std::string_view application,
                           std::string_view config) {
    return is_granted(context.db, before, permission, environment, application, config) &&
           !is_granted(context.db, after, permission, environment, application, config);
  };
  const auto was_missing = [&](Permission permission, const AccessScope& scope) {
    return !is_granted(context.db, before, permission, scope);
  };
  const auto is_scope_lost = [&](Permission permission, const AccessScope& scope) {
    return !was_missing(permission, scope) && !is_granted(context.db, after, permission, scope);
  };
  // Nothing is cancelled, because a role is often revoked just before another one is granted.
  report_dependents(
      context, user,
      {.includes = is_lost, .includes_scope = is_scope_lost, .was_missing = was_missing, .schedules = "paused"});
}

// Includes all users who have a dependent or a role of their own. Most members of a large group have neither.
std::set<std::string> find_users_with_dependents(Database& database) {
  auto names = database.query_column<std::set<std::string>>(
      "SELECT created_by FROM access_key WHERE revoked = 0 UNION SELECT owner FROM "
      "subscription UNION SELECT user FROM role_grant");
  for (const Change& change : load_active_changes(database)) {
    names.insert(change.publisher);
    for (const Edit& edit : change.edits)
      names.insert(edit.approvals.begin(), edit.approvals.end());
  }
  return names;
}

void report_role(ApplyContext& context, const User& user, const Grant& grant, std::string_view effect) {
  report_dependent(context, "role", fmt::format("{}: {}", user.name, to_string(grant.role)),
                   dependent_scope(grant.scope), effect);
}

void report_direct_team_roles(ApplyContext& context, const User& user, const std::string& team) {
  for (const Grant& grant : user.grants) {
    const AccessScope& scope = grant.scope;
    if (scope.team != team &&
        !context.db.has_row("SELECT 1 FROM application WHERE name = ? AND team = ?", scope.application, team))
      continue;
    report_role(context, user, grant, "kept");
  }
}

// `cause`: "deleted", "disabled" or "revoked".
void cancel_actor_schedules(ApplyContext& context, const std::string& actor, std::string_view cause) {
  const std::string reason = fmt::format("{}, who scheduled it, was {}", actor, cause);
  for (Change& change : find_changes_naming(context.db, actor)) {
    if (change.publisher == actor) cancel_pending_publish(context, change, reason);
  }
}

}  // namespace

void add_user_dependents_to_outcome(ApplyContext& context, const std::string& user,
                                    DeactivationReason deactivation_reason) {
  const std::string_view effect = deactivation_reason == DeactivationReason::deleted ? "ended" : "paused";
  report_dependent(context, "sessions", user, "", "ended");
  report_dependents(context, user, {.dependent_keys = effect, .approvals = effect});
}

void add_access_key_dependents_to_outcome(ApplyContext& context, const std::string& access_key_id) {
  report_dependent(context, "sessions", access_key_id, "", "ended");
  report_automatic_changes(context, stored_key_actor(context, access_key_id), {});
}

void add_grant_dependents_to_outcome(ApplyContext& context, const std::string& user, const Grant& revoked_grant) {
  std::optional<User> after = find_enabled_user(context.db, user);
  if (!after) return;
  std::erase(after->grants, revoked_grant);
  report_permission_change_dependents(context, *after, load_user_teams(context.db, *after));
}

void add_team_dependents_to_outcome(ApplyContext& context, const Team& before, const Team& after) {
  const std::vector<Team> only_before(1, before), only_after(1, after);
  const TeamMembershipIndex earlier(only_before), later(only_after);
  for (const std::string& name : find_users_with_dependents(context.db)) {
    std::optional<User> user = find_enabled_user(context.db, name);
    if (!user) continue;
    const std::vector<TeamMembershipIndex::Membership> had = earlier.find_memberships(*user),
                                                       has = later.find_memberships(*user);
    const bool is_demoted =
        (!had.empty() && has.empty()) || (std::ranges::any_of(had, &TeamMembershipIndex::Membership::is_admin) &&
                                          std::ranges::none_of(has, &TeamMembershipIndex::Membership::is_admin));
    if (!is_demoted && (had.empty() || before.grants == after.grants)) continue;
    std::vector<Team> teams = load_user_teams(context.db, *user);
    std::erase_if(teams, [&](const Team& team) { return team.name == after.name; });
    teams.push_back(after);
    if (has.empty()) {
      for (const Grant& grant : load_roles_given_by(context.db, name, after.name)) {
        std::erase(user->grants, grant);
        report_role(context, *user, grant, "ended");
      }
    }
    report_permission_change_dependents(context, *user, teams);
    if (is_demoted) report_direct_team_roles(context, *user, after.name);
  }
}

Revision add_application_dependents_to_outcome(ApplyContext& context, const std::string& application) {
  Revision latest = 0;
  // The columns: name, scope, effect, revision.
  const auto list = [&](std::string_view kind, RowCursor rows) {
    while (rows.next()) {
      report_dependent(context, kind, rows.get_string(0), rows.get_string(1), rows.get_string_view(2));
      latest = std::max<Revision>(latest, rows.get_uint(3));
    }
  };
  Database& db = context.db;
#define CC_KEY_OF_APPLICATION "key >= e.name || '/' || ?1 || '/' AND key < e.name || '/' || ?1 || '0'"
  list("config",
       db.query("SELECT key, e.name, 'ended', r.revision FROM environment e CROSS JOIN config c CROSS JOIN "
                "release r ON r.id = c.release WHERE " CC_KEY_OF_APPLICATION " AND NOT c.deleted ORDER BY key",
                application));
  list("draft", db.query("SELECT key, e.name, 'ended', d.revision FROM environment e CROSS JOIN draft d "
                         "WHERE " CC_KEY_OF_APPLICATION " ORDER BY key",
                         application));
  list("change",
       db.query("SELECT number, environment || '/' || ?1, 'ended', revision FROM change "
                "INDEXED BY change_active WHERE active AND application = ?1 AND state <> 'open' ORDER BY number",
                application));
#undef CC_KEY_OF_APPLICATION
  list("access_key", db.query("SELECT id, iif(environment = '', '*', environment) || '/' || ?1, 'ended', revision FROM "
                              "access_key WHERE revoked = 0 AND instr(char(10) || applications || char(10), "
                              "char(10) || ?1 || char(10)) > 0 ORDER BY id",
                              application));
  list("role", db.query("SELECT g.user || ': ' || role, iif(environment = '', '*', environment) || '/' || ?1, 'ended', "
                        "u.revision FROM role_grant g JOIN user u ON u.name = g.user WHERE application = ?1 "
                        "ORDER BY 1, 2",
                        application));
  list("role",
       db.query("SELECT 'team ' || holder || ': ' || role, iif(environment = '', '*', environment) || '/' || ?1, "
                "'ended', t.revision FROM team_grant g JOIN team t ON t.name = g.holder WHERE application = ?1 "
                "ORDER BY 1, 2",
                application));
  list("subscription", db.query("SELECT name, iif(environment = '', '*', environment) || '/' || ?1, 'ended', made FROM "
                                "subscription WHERE application = ?1 AND until = 0 ORDER BY name",
                                application));
  list("schema",
       db.query("SELECT pattern, '', 'ended', revision FROM json_schema WHERE instr(pattern, '/' || ?1 || '/') = "
                "instr(pattern, '/') ORDER BY pattern",
                application));
  return latest;
}

void deactivate_user_dependents(ApplyContext& context, const std::string& user,
                                DeactivationReason deactivation_reason) {
  const bool is_deleted = deactivation_reason == DeactivationReason::deleted;
  for (const AccessKey& key : load_keys_created_by(context.db, user, context.now())) {
    if (!key.requires_creator_permissions()) continue;
    if (is_deleted) {
      context.db.execute("UPDATE access_key SET revoked = 1, revision = ? WHERE id = ?",
                         context.get_or_assign_revision(), key.id);
      audit_revocation(context, key);
    }
    cancel_actor_schedules(context, stored_key_actor(context, key.id), is_deleted ? "revoked" : "disabled");
  }
  bump_owned_subscription_revisions(context, user);
  cancel_actor_schedules(context, user, is_deleted ? "deleted" : "disabled");
  if (is_deleted) detach_deleted_user(context, user);
}

void deactivate_access_key_dependents(ApplyContext& context, const std::string& access_key_id) {
  cancel_actor_schedules(context, stored_key_actor(context, access_key_id), "revoked");
}

void bump_owned_subscription_revisions(ApplyContext& context, const std::string& user) {
  context.db.execute("UPDATE subscription SET revision = ? WHERE owner = ?", context.get_or_assign_revision(), user);
}

}  // namespace cc::state
