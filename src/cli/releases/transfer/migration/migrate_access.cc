#include "cli/releases/transfer/migration/migrate_access.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "cli/i18n.h"
#include "cli/terminal.h"
#include "contract/identity/access_keys.h"
#include "contract/identity/teams.h"
#include "contract/identity/users.h"
#include "contract/scopes/applications.h"

namespace cc::cli {
namespace {

using NameSet = std::set<std::string>;

std::string claim_mark(const std::string& kind, const std::string& name) {
  return fmt::format("claim/{}/{}", kind, name);
}

// Whether it has configs that did not come from the old server. An empty `application`: all.
bool has_local_configs(const EnvironmentMigration& environment, const std::string& application) {
  const std::string prefix = environment.name + "/" + (application.empty() ? "" : application + "/");
  for (auto it = environment.target_md5_by_address.lower_bound(prefix);
       it != environment.target_md5_by_address.end() && it->first.starts_with(prefix); ++it) {
    const auto imported = environment.migrated_by_address.find(it->first);
    if (imported == environment.migrated_by_address.end() ||
        !is_same_migration_source(imported->second.source, environment.source.source_id))
      return true;
  }
  return false;
}

// Creates users or teams, and returns those that can be used. One that only has the same name here is somebody else.
// The free names are claimed first, so that a migration recognizes its own after an interruption.
template <class Planned>
Result<NameSet> create_principals(MigrationContext& context, const std::string& kind,
                                  const std::map<std::string, Planned>& planned, const NameSet& existing,
                                  const std::function<Result<>(const std::string&)>& create) {
  for (const auto& [name, entry] : planned) {
    if (!entry.use_existing && !existing.contains(name)) TRYV(context.import_state.set(claim_mark(kind, name), "yes"));
  }
  TRYV(context.import_state.flush());
  NameSet usable;
  ProgressBar progress(tr("users and teams"), planned.size());
  for (const auto& [name, entry] : planned) {
    const std::string mark = fmt::format("{}/{}", kind, name);
    if (entry.use_existing && existing.contains(name)) {
      usable.insert(name);
    } else if (entry.use_existing) {
      context.report.notes[tr("these do not exist here yet; rerun the migration once they do")].insert(mark);
    } else if (!is_created_by_migration(context.import_state, kind, name)) {
      context.report
          .problems[tr("the name is taken here. If it is the same user or team, add `existing: true` in the "
                       "plan; otherwise remove it there")]
          .insert(mark);
    } else {
      TRY(const bool exists, context.ensure_exists(mark, existing.contains(name), [&] { return create(name); }));
      if (exists) {
        usable.insert(name);
      } else {
        TRYV(context.import_state.set(claim_mark(kind, name), ""));
      }
    }
    progress.advance();
  }
  return usable;
}

// The verification knows no passwords, so it cannot find these.
void report_changed_logins(MigrationContext& context, const NameSet& existing,
                           const std::map<std::string, std::string>& password_hashes) {
  for (const auto& [name, hash] : password_hashes) {
    if (!hash.empty() && !existing.contains(name) && !context.plan.users.contains(name))
      context.report.notes[tr("these users are not in the plan, so their clients cannot log in here")].insert(name);
  }
  for (const auto& [name, digest] : context.import_state.list_by_prefix("password/")) {
    if (!existing.contains(name) || !context.plan.users.contains(name)) continue;
    if (const auto current = password_hashes.find(name);
        current == password_hashes.end() || sha256_hex(current->second) != digest)
      context.report
          .notes[tr("since these users were migrated, Nacos has deleted them or changed their passwords. Make "
                    "the same changes here")]
          .insert(name);
  }
}

Result<NameSet> migrate_users(MigrationContext& context, const std::map<std::string, std::string>& password_hashes) {
  TRY(const NameSet existing, list_names(context.session, contract::kListUsers));
  report_changed_logins(context, existing, password_hashes);
  return create_principals(context, "user", context.plan.users, existing, [&](const std::string& name) -> Result<> {
    const auto found = password_hashes.find(name);
    const std::string hash = found == password_hashes.end() ? "" : found->second;
    TRYV(context.session.call(
        contract::kPutUser,
        {.name = name, .display_name = context.plan.users.at(name).display_name, .password_hash = hash}));
    if (!hash.empty()) return context.import_state.set("password/" + name, sha256_hex(hash));
    context.report.notes[tr("these users need a password: config-center user password NAME")].insert(name);
    return {};
  });
}

// The administrator of any team can create an application with a name that the old server has.
bool belongs_to_other_team(const MigrationContext& context, const Application& existing, const NameSet& teams) {
  if (existing.team.empty() || existing.name == context.plan.shared_application) return false;
  return existing.team != context.plan.applications.at(existing.name).team || !teams.contains(existing.team);
}

Result<> migrate_applications(MigrationContext& context, const NameSet& teams) {
  TRY(const auto applications, context.session.list_all(contract::kListApplications));
  std::map<std::string, Application> existing;
  for (const Application& application : applications)
    existing.emplace(application.name, application);
  ProgressBar progress(tr("applications"), context.plan.applications.size());
  for (const auto& [name, planned] : context.plan.applications) {
    progress.advance();
    const std::string mark = "application/" + name;
    if (existing.contains(name) && context.import_state.get(mark).empty() &&
        belongs_to_other_team(context, existing[name], teams)) {
      context.report
          .problems[tr(
              "these applications belong to the team {} here, which would get their configs. If that is intended, make "
              "it their `team` in the plan, and add it to `teams` with `existing: true`",
              existing[name].team)]
          .insert(name);
      continue;
    }
    TRY(const bool exists,
        context.ensure_exists(mark, existing.contains(name),
                              context.make_send_callback(contract::kPutApplication, {.name = name})));
    if (!exists) continue;
    const Application& current = context.applications.emplace(name, existing[name]).first->second;
    TRYV(context.reconcile_property(
        mark + "/description", planned.description, current.description,
        context.make_send_callback(contract::kPutApplication, {.name = name, .description = planned.description})));
    if (planned.team.empty() || teams.contains(planned.team))
      TRYV(context.reconcile_property(
          mark + "/team", planned.team, current.team,
          context.make_send_callback(contract::kPutApplication, {.name = name, .team = planned.team})));
  }
  return {};
}

// Also removes those that a migration has added, and that the plan no longer has.
Result<> migrate_members(MigrationContext& context, const Team& team, const NameSet& users) {
  const importers::PlannedTeam& planned = context.plan.teams.at(team.name);
  std::map<std::string, std::string> existing;
  for (const NameSet& names : {planned.admins, planned.members}) {
    for (const std::string& name : names) {
      if (users.contains(name)) existing.try_emplace(name);
    }
  }
  for (const TeamMember& member : team.members)
    existing[member.name] = member.is_admin ? "admin" : "member";
  for (const auto& [user, current] : existing) {
    const std::string desired = planned.admins.contains(user)    ? "admin"
                                : planned.members.contains(user) ? "member"
                                                                 : "";
    if (!desired.empty() && !users.contains(user)) continue;
    TRYV(context.reconcile_property(
        fmt::format("team/{}/member/{}", team.name, user), desired, current,
        context.make_send_callback(desired.empty() ? contract::kRemoveTeamMember : contract::kAddTeamMember,
                                   {.team = {team.name}, .user = user, .admin = desired == "admin"})));
  }
  return {};
}

// Likewise, in the environments being migrated.
Result<> migrate_roles(MigrationContext& context, const Team& team, const NameSet& teams,
                       const EnvironmentMigrations& environments) {
  std::set<Grant> desired;
  for (Grant grant : context.plan.teams.at(team.name).roles) {
    AccessScope& scope = grant.scope;
    scope.environment = context.plan.environments.at(scope.environment).target;
    if ((scope.application.empty() || context.applications.contains(scope.application)) &&
        (scope.team.empty() || teams.contains(scope.team)))
      desired.insert(grant);
  }
  const std::set<Grant> existing(team.grants.begin(), team.grants.end());
  std::set<Grant> all_grants = desired;
  all_grants.insert(existing.begin(), existing.end());
  for (const Grant& grant : all_grants) {
    const auto& [environment, application, scope_team] = grant.scope;
    const auto target = environments.find(environment);
    if (target == environments.end()) continue;
    const auto change = [&]() -> Result<> {
      if (!desired.contains(grant))
        return context.make_send_callback(contract::kRevokeTeamRole, {{team.name}, grant})();
      if (application.empty() && scope_team.empty() && has_local_configs(target->second, "")) {
        return fail(Code::conflict,
                    tr("these roles would also cover the other configs of the environment. List their "
                       "applications in the plan, or if that is intended: config-center team grant TEAM ROLE "
                       "--environment NAME --all-applications"));
      }
      return context.make_send_callback(contract::kGrantTeamRole, {{team.name}, grant})();
    };
    const std::string scope_name = scope_team.empty() ? application : "team/" + scope_team;
    TRYV(context.reconcile_property(
        fmt::format("team/{}/role/{}/{}/{}", team.name, to_string(grant.role), environment, scope_name),
        desired.contains(grant) ? "yes" : "", existing.contains(grant) ? "yes" : "", change));
  }
  return {};
}

Result<> migrate_shared_configs(MigrationContext& context, const std::string& team) {
  const auto shared = context.applications.find(context.plan.shared_application);
  if (shared == context.applications.end()) return {};
  for (const std::string& config : context.plan.teams.at(team).shared_configs) {
    TRYV(context.reconcile_property(
        "owner/" + config, team, shared->second.config_teams[config],
        context.make_send_callback(contract::kPutApplication,
                                   {.name = shared->first, .config_teams = TeamByConfigName{{config, team}}})));
  }
  return {};
}

// A secret that was revoked once stays revoked on the server.
Result<> migrate_access_keys(MigrationContext& context, const std::string& environment, const std::string& application,
                             const importers::ClientAuthInfo& access) {
  const std::string prefix = fmt::format("key/{}/{}/", environment, application);
  NameSet valid;
  for (const auto& [id, secret] : access.secrets_by_key_id) {
    const auto add = [&]() -> Result<> {
      TRY(const auto created, context.session.call(contract::kCreateAccessKey, {.application = application,
                                                                                .environment = environment,
                                                                                .description = "imported from Apollo",
                                                                                .apollo_secret = secret}));
      valid.insert(created.key.id);
      if (created.key.revoked) context.report.record_local_modification(prefix + created.key.id);
      context.report.non_config_change_count += context.import_state.get(prefix + created.key.id).empty() ? 1 : 0;
      TRYV(context.import_state.set(prefix + created.key.id, "yes"));
      return context.import_state.flush();
    };
    TRY(const bool is_added, context.record_step_result(prefix + id, add()));
    if (!is_added) return {};
  }
  for (const auto& [id, value] : context.import_state.list_by_prefix(prefix)) {
    if (valid.contains(id)) continue;
    TRYV(context.session.call_ignoring_not_found(contract::kRevokeAccessKey, {id}));
    context.report.notes[tr("revoked these access keys, which Apollo no longer accepts")].insert(prefix + id);
    TRYV(context.import_state.set(prefix + id, ""));
  }
  return {};
}

Result<> migrate_anonymous_read(MigrationContext& context, const EnvironmentMigration& environment,
                                const std::string& application, bool allow) {
  const std::vector<std::string>& open = context.applications.at(application).anonymous_read_environments;
  const bool is_open = std::ranges::find(open, environment.name) != open.end();
  TRYV(context.reconcile_property(
      fmt::format("anonymous-read/{}/{}", environment.name, application), allow ? "yes" : "", is_open ? "yes" : "",
      [&]() -> Result<> {
        if (allow && has_local_configs(environment, application)) {
          return fail(Code::conflict,
                      tr("anyone could then also read the other configs that the application has here. If "
                         "that is intended: config-center app set NAME --anonymous-read ENVIRONMENT"));
        }
        return context.make_send_callback(
            contract::kPutApplication,
            {.name = application, .anonymous_read = std::map<std::string, bool>{{environment.name, allow}}})();
      }));
  return {};
}

}  // namespace

bool is_created_by_migration(const ImportStateStore& import_state, const std::string& resource_kind,
                             const std::string& name) {
  return !import_state.get(claim_mark(resource_kind, name)).empty();
}

Result<> migrate_ownership(MigrationContext& context, const std::map<std::string, std::string>& password_hashes,
                           const EnvironmentMigrations& environments) {
  TRY(const NameSet users, migrate_users(context, password_hashes));
  TRY(const NameSet teams_before, list_names(context.session, contract::kListTeams));
  const auto add_team = [&](const std::string& name) {
    return context.make_send_callback(contract::kPutTeam, {{name}, context.plan.teams.at(name).description})();
  };
  TRY(const NameSet teams, create_principals(context, "team", context.plan.teams, teams_before, add_team));
  TRYV(migrate_applications(context, teams));
  TRY(const auto existing, context.session.list_all(contract::kListTeams, {}, {}, {"strong", ""}));
  ProgressBar progress(tr("members and roles"), teams.size());
  for (const Team& team : existing) {
    if (!teams.contains(team.name)) continue;
    TRYV(migrate_roles(context, team, teams, environments));
    TRYV(migrate_members(context, team, users));
    TRYV(migrate_shared_configs(context, team.name));
    progress.advance();
  }
  return context.import_state.flush();
}

Result<> migrate_client_access(MigrationContext& context, const EnvironmentMigration& environment) {
  ProgressBar progress(tr("{}: access of clients", environment.name), environment.source.auth_by_application.size());
  for (const auto& [application, access] : environment.source.auth_by_application) {
    progress.advance();
    if (!context.applications.contains(application)) continue;
    TRYV(migrate_access_keys(context, environment.name, application, access));
    TRYV(migrate_anonymous_read(context, environment, application,
                                context.allows_anonymous_read(environment, application)));
  }
  return context.import_state.flush();
}

}  // namespace cc::cli
