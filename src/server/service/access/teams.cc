#include "server/service/access/teams.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "model/name_check.h"
#include "server/ldap/syntax.h"
#include "server/service/access/errors.h"
#include "server/service/access/login.h"
#include "server/service/access/user_names.h"
#include "server/service/access/users.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/cluster/audit_writer.h"
#include "server/service/configs/environments.h"
#include "server/service/propose.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/environment_change.h"
#include "store/state/apply/grant_change.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

Scope scope_of_team(const std::string& team, const std::string& environment = {}) {
  return {.environment = environment, .application = {}, .team = team};
}

std::set<std::string> team_names_of(const identity::UserDirectory& directory, const User* user) {
  std::set<std::string> names;
  if (user == nullptr) return names;
  for (const Memberships::One& one : directory.memberships().of(*user))
    names.insert(one.team->name);
  return names;
}

// What one caller sees of teams.
class TeamViewer {
 public:
  TeamViewer(const identity::UserDirectory& directory, const identity::Caller& caller)
      : directory_(directory),
        caller_(caller),
        own_(team_names_of(directory,
                           caller.kind == identity::Caller::Kind::user ? directory.find_user(caller.name) : nullptr)) {}

  bool sees(const std::string& team) const {
    return own_.contains(team) || caller_.may_in_part_of(Permission::inspect, scope_of_team(team));
  }

  std::vector<contract::ShownTeam> show(std::vector<Team> teams) const {
    std::map<std::string, std::vector<std::string>> applications;
    for (const Team& team : teams)
      applications.try_emplace(team.name);
    for (const auto& [application, team] : *directory_.application_teams()) {
      const auto at = applications.find(team);
      if (at != applications.end() && knows_place("", application)) at->second.push_back(application);
    }
    std::vector<contract::ShownTeam> shown;
    shown.reserve(teams.size());
    for (Team& team : teams) {
      // They would name other applications, teams and environments.
      if (!own_.contains(team.name) && !caller_.may_throughout(Permission::inspect, scope_of_team(team.name))) {
        std::erase_if(team.grants,
                      [&](const Grant& grant) { return !caller_.may_in_part_of(Permission::inspect, grant.scope); });
      }
      std::erase_if(team.rules, [&](const TeamRules& rules) { return !knows_place(rules.environment, ""); });
      std::vector<std::string>& names = applications[team.name];
      std::ranges::sort(names);
      shown.push_back(contract::ShownTeam{std::move(team), std::move(names)});
    }
    return shown;
  }

 private:
  bool knows_place(std::string_view environment, std::string_view application) const {
    return caller_.may_somewhere(Permission::read, environment, application) ||
           caller_.may_somewhere(Permission::inspect, environment, application);
  }

  const identity::UserDirectory& directory_;
  const identity::Caller& caller_;
  std::set<std::string> own_;
};

Result<> refuse_for_team(Context& context, const Call& call, AuditAction action, std::string_view target, Error error) {
  record_audit(context, call, call.caller->name, action, target, &error);
  return fail(std::move(error));
}

// A new member gets all roles of the team. Adds them to the command, so that none can be granted in between.
Result<> authorize_roles_of_member(Context& context, const Call& call, log::ChangeTeamMember& what) {
  const Team* const team = context.directory->find_team(what.team());
  if (team == nullptr) return {};  // applying refuses the command
  for (const Grant& grant : team->grants) {
    if (!call.caller->may_throughout(Permission::manage_users, grant.scope)) {
      return refuse_for_team(
          context, call, AuditAction::team_add_member, team->name,
          errors::TeamHasRoleOfOthers{
              .name = team->name, .role = to_string(grant.role), .scope = call.caller->phrase_of(grant.scope)});
    }
    log::ChangeTeamMember::Checked& checked = *what.add_checked();
    checked.set_role(std::string(to_string(grant.role)));
    state::put_scope(grant.scope, *checked.mutable_scope());
  }
  return {};
}

Result<> check_team_member(const Limits& limits, const contract::TeamMemberRequest& change) {
  if (change.user.empty() == change.group.empty()) return fail(errors::TeamMemberUserOrGroup{});
  if (change.group.empty()) return check_user_name(change.user, limits);
  // Groups are named by others, and can have slashes and blanks.
  TRYV(check_text(limits, change.group, "group"));
  return check_label(change.group, "group");
}

}  // namespace

Result<> authorize_for_team(Context& context, const Call& call, Permission permission, AuditAction action,
                            std::string_view target, const std::string& team, const std::string& environment) {
  if (call.caller->may_throughout(permission, scope_of_team(team, environment))) return {};
  if (call.caller->kind != identity::Caller::Kind::user)
    return authorize(context, call, permission, action, target, environment);
  return refuse_for_team(context, call, action, target,
                         errors::NotAdministratorOfTeam{.user = call.caller->name, .name = team});
}

std::vector<std::string> visible_teams(const Context& context, const identity::Caller& caller, const User& user) {
  const TeamViewer viewer(*context.directory, caller);
  std::vector<std::string> names;
  for (const std::string& name : team_names_of(*context.directory, &user)) {
    if (viewer.sees(name)) names.push_back(name);
  }
  return names;
}

Result<contract::ShownTeam> shown_team(const Context& context, const Call& call, const std::string& name) {
  const Team* const team = context.directory->find_team(name);
  if (team == nullptr) return fail(errors::TeamNotFound{.name = name});
  std::vector<contract::ShownTeam> shown =
      TeamViewer(*context.directory, *call.caller).show(std::vector<Team>(1, *team));
  return std::move(shown.front());
}

Result<Page<contract::ShownTeam>> list_teams(Context& context, const Call& call, const PageRequest& page) {
  TRYV(require_login(context, call, AuditAction::team_list));
  const TeamViewer viewer(*context.directory, *call.caller);
  const auto name_of = [](const Team& team) -> const std::string& { return team.name; };
  const auto is_seen = [&](const Team& team) { return viewer.sees(team.name); };
  TRY(Page<Team> found, page_by_name(context.directory->teams(), page, name_of, is_seen));
  Page<contract::ShownTeam> shown{.next = found.next};
  shown.items = viewer.show(std::move(found.items));
  return shown;
}

Result<contract::ShownTeam> read_team(Context& context, const Call& call, const contract::TeamName& which) {
  if (!TeamViewer(*context.directory, *call.caller).sees(which.name))
    TRYV(authorize(context, call, Permission::inspect, AuditAction::team_read, which.name));
  return shown_team(context, call, which.name);
}

Task<Result<CommitResult>> put_team(Context& context, const Call& call, contract::TeamChange change) {
  const std::string& name = change.team.name;
  // Roles for the applications of a team end with it. So only an administrator of all users passes for a new one.
  CO_TRYV(authorize_for_team(context, call, Permission::manage_users, AuditAction::team_put, name, name));
  CO_TRYV(check_new_name(name, "team", context.limits.name));
  if (change.description) CO_TRYV(check_text(context.limits, *change.description, "description"));
  log::Command command;
  log::PutTeam& what = *command.mutable_put_team();
  what.set_name(name);
  if (change.description) what.set_description(*change.description);
  co_return co_await propose_done(context, call, std::move(command));
}

Task<Result<CommitResult>> delete_team(Context& context, const Call& call, std::string name) {
  CO_TRYV(authorize(context, call, Permission::manage_users, AuditAction::team_delete, name));
  CO_TRYV(check_name(name, "team", context.limits.name));
  log::Command command;
  command.mutable_delete_team()->set_name(name);
  co_return co_await propose_done(context, call, std::move(command));
}

Task<Result<CommitResult>> change_team_member(Context& context, const Call& call, contract::TeamMemberRequest change,
                                              bool remove) {
  const std::string& name = change.team.name;
  const AuditAction action = remove ? AuditAction::team_remove_member : AuditAction::team_add_member;
  CO_TRYV(authorize_for_team(context, call, Permission::manage_users, action, name, name));
  CO_TRYV(check_name(name, "team", context.limits.name));
  CO_TRYV(check_team_member(context.limits, change));
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  do {
    log::Command command;
    log::ChangeTeamMember& what = *command.mutable_change_team_member();
    what.set_team(name);
    what.set_name(change.group.empty() ? change.user : ldap::normal_group(change.group));
    what.set_group(!change.group.empty());
    what.set_admin(change.admin);
    what.set_remove(remove);
    if (!remove) CO_TRYV(authorize_roles_of_member(context, call, what));
    outcome = co_await propose(context, call, std::move(command));
  } while (co_await retry.must_retry(context, call, outcome));
  CO_TRYV(outcome);
  CommitResult done{.revision = outcome->revision(), .repeated = outcome->repeated_request()};
  for (const log::Dependent& each : outcome->dependents())
    done.dependents.push_back({each.kind(), each.name(), each.scope(), each.effect()});
  co_return done;
}

Task<Result<CommitResult>> change_team_grant(Context& context, const Call& call, contract::TeamGrantRequest change,
                                             bool revoke) {
  const std::string& name = change.team.name;
  const Scope& scope = change.grant.scope;
  const AuditAction action = revoke ? AuditAction::team_revoke : AuditAction::team_grant;
  // A role from another team would keep the administrators of this one from adding members.
  CO_TRYV(authorize_for_team(context, call, Permission::manage_users, action, name, name, scope.environment));
  if (!revoke) CO_TRYV(authorize_grant(context, call, action, name, scope));
  CO_TRYV(check_name(name, "team", context.limits.name));
  CO_TRYV(check_grant(context, change.grant, revoke));
  log::Command command;
  log::ChangeTeamGrant& what = *command.mutable_change_team_grant();
  what.set_team(name);
  what.set_role(std::string(to_string(change.grant.role)));
  state::put_scope(scope, *what.mutable_scope());
  what.set_revoke(revoke);
  co_return co_await propose_done(context, call, std::move(command));
}

Task<Result<CommitResult>> put_team_rules(Context& context, const Call& call, contract::TeamRulesChange change) {
  const std::string& name = change.team.name;
  CO_TRYV(authorize_for_team(context, call, Permission::manage_environments, AuditAction::team_rules, name, name,
                             change.environment));
  CO_TRYV(check_name(name, "team", context.limits.name));
  CO_TRYV(check_name(change.environment, "environment", context.limits.name));
  EnvironmentChange rules{.name = change.environment,
                          .approvals = change.approvals,
                          .freezes = std::move(change.freezes),
                          .more_freezes = std::move(change.more_freezes),
                          .steps = std::move(change.steps)};
  CO_TRYV(prepare_change_rules(context, rules));
  log::Command command;
  log::PutTeamRules& what = *command.mutable_put_team_rules();
  what.set_team(name);
  state::put(rules, *what.mutable_rules());
  co_return co_await propose_done(context, call, std::move(command));
}

}  // namespace cc::service
