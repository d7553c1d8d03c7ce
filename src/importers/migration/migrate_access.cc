#include "importers/migration/migrate_access.h"

#include <algorithm>
#include <functional>
#include <ranges>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "contract/identity/access_keys.h"
#include "contract/identity/teams.h"
#include "contract/identity/users.h"
#include "contract/scopes/applications.h"
#include "contract/scopes/environments.h"
#include "importers/migration/errors.h"
#include "importers/migration/planner.h"
#include "importers/nacos_client.h"
#include "model/apollo_secret.h"

namespace cc::importers {
namespace {

using SortedNames = std::set<std::string>;

// Whether it has configs that did not come from the old server. An empty `application`: all.
bool has_local_configs(const EnvironmentMigration& environment, const std::string& application) {
  const std::string prefix = environment.name + "/" + (application.empty() ? "" : application + "/");
  for (auto it = environment.target_md5_by_address.lower_bound(prefix);
       it != environment.target_md5_by_address.end() && it->first.starts_with(prefix); ++it) {
    const auto imported = environment.migrated_by_address.find(it->first);
    if (imported == environment.migrated_by_address.end() ||
        !is_same_migration_source(imported->second.source, environment.source_id))
      return true;
  }
  return false;
}

// Creates users or teams, and returns those that can be used. One that only has the same name here is somebody else.
// The free names are claimed first, so that a migration recognizes its own after an interruption.
template <class Planned>
Result<SortedNames> create_principals(MigrationContext& context, const std::string& kind,
                                      const std::map<std::string, Planned>& planned, const auto& existing,
                                      const std::function<Result<>(const std::string&)>& create) {
  for (const auto& [name, entry] : planned) {
    if (!entry.use_existing && !is_taken(context.inventory, context.plan, name, entry))
      TRYV(context.marks.set(claim_mark(kind, name), "yes"));
  }
  TRYV(context.marks.flush());
  SortedNames usable;
  const auto advance = context.target.show_progress(errors::MigrationProgressPrincipals{}, planned.size());
  for (const auto& [name, entry] : planned) {
    const std::string mark = fmt::format("{}/{}", kind, name);
    if (entry.use_existing && existing.contains(name)) {
      usable.insert(name);
    } else if (entry.use_existing) {
      context.report.notes.add(errors::MigrationPrincipalMissing{}, mark);
    } else if (is_taken(context.inventory, context.plan, name, entry)) {
      context.report.problems.add(errors::MigrationNameTaken{}, mark);
    } else {
      TRY(const bool exists, context.ensure_exists(mark, existing.contains(name), [&] { return create(name); }));
      if (exists) {
        usable.insert(name);
      } else {
        TRYV(context.marks.set(claim_mark(kind, name), ""));
      }
    }
    advance(1);
  }
  return usable;
}

// The verification knows no passwords, so it cannot find these.
Result<PasswordHashes> read_nacos_accounts(MigrationContext& context) {
  TRY(NacosClient server, NacosClient::connect(context.options.credentials));
  TRY(const NacosAccounts accounts, server.fetch_accounts());
  std::map<std::string, std::string> unplanned;  // the names in Nacos, by those in a plan
  for (const std::string& user : accounts.password_hashes | std::views::keys)
    unplanned.emplace(accounts.name_here(user), user);
  PasswordHashes hashes;
  for (const auto& [name, planned] : context.plan.users) {
    const auto user = unplanned.extract(planned.source_name);
    if (user) hashes[name] = accounts.password_hashes.at(user.mapped());
    const std::string migrated_password = context.marks.get("password/" + name);
    if (context.inventory.users.contains(name) && !migrated_password.empty() &&
        (!user || sha256_hex(hashes[name]) != migrated_password)) {
      context.report.notes.add(errors::MigrationPasswordsChanged{}, name);
    }
    if (!planned.permissions.empty() && planned.permissions != accounts.digest_permissions(user ? user.mapped() : ""))
      context.report.notes.add(errors::MigrationPermissionsChanged{}, name);
  }
  for (const auto& [name, user] : unplanned) {
    if (!accounts.password_hashes.at(user).empty() && !context.inventory.users.contains(name))
      context.report.notes.add(errors::MigrationUsersNotPlanned{}, name);
  }
  return hashes;
}

Result<> report_disabled_apollo_users(MigrationContext& context) {
  if (context.options.credentials.user.empty()) {
    context.report.notes.add(errors::MigrationPortalNotChecked{}, context.plan.server_url);
    return {};
  }
  TRY(const SortedNames disabled, fetch_disabled_apollo_users(context.options.credentials));
  for (const auto& [name, planned] : context.plan.users) {
    if (disabled.contains(planned.source_name)) context.report.notes.add(errors::MigrationUsersDisabled{}, name);
  }
  return {};
}

Result<SortedNames> migrate_users(MigrationContext& context, const PasswordHashes& password_hashes) {
  const auto create = [&](const std::string& name) -> Result<> {
    const auto found = password_hashes.find(name);
    const std::string hash = found == password_hashes.end() ? "" : found->second;
    TRYV(context.make_create_callback(
        contract::kPutUser,
        {.name = name, .display_name = context.plan.users.at(name).display_name, .password_hash = hash})());
    if (!hash.empty()) return context.marks.set("password/" + name, sha256_hex(hash));
    context.report.notes.add(errors::MigrationUsersNeedPassword{}, name);
    return {};
  };
  return create_principals(context, "user", context.plan.users, context.inventory.users, create);
}

// The administrator of any team can create an application with a name that the old server has.
bool belongs_to_other_team(const MigrationContext& context, const Application& existing, const SortedNames& teams) {
  if (existing.team.empty() || existing.name == context.plan.shared_application) return false;
  return existing.team != context.plan.applications.at(existing.name).team || !teams.contains(existing.team);
}

// Says so if the planned team gets less than it would as the owner.
void report_other_owner(MigrationContext& context, const std::string& name, const std::string& team,
                        const std::string& owner) {
  if (!team.empty() && team != owner) context.report.notes.add(errors::MigrationNotOwner{.team = team}, name);
}

Result<> migrate_applications(MigrationContext& context, const SortedNames& teams) {
  std::map<std::string, Application> existing = context.inventory.applications;
  const auto advance =
      context.target.show_progress(errors::MigrationProgressApplications{}, context.plan.applications.size());
  for (const auto& [name, planned] : context.plan.applications) {
    advance(1);
    const std::string mark = "application/" + name;
    // Applications span environments, so two migrations can share one. It keeps the team of the first.
    const bool is_foreign = existing.contains(name) && !find_application_owner(context.inventory, name).empty();
    if (is_foreign ? would_gain_rights(context.inventory, existing[name].team, context.plan, planned.team)
                   : existing.contains(name) && context.marks.get(mark).empty() &&
                         belongs_to_other_team(context, existing[name], teams)) {
      context.report.problems.add(errors::MigrationApplicationOfOtherTeam{.team = existing[name].team}, name);
      continue;
    }
    if (is_foreign) {
      report_other_owner(context, name, planned.team, existing[name].team);
      context.applications.emplace(name, existing[name]);
      continue;
    }
    TRY(const bool exists,
        context.ensure_exists(mark, existing.contains(name),
                              context.make_create_callback(contract::kPutApplication, {.name = name})));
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
Result<> migrate_members(MigrationContext& context, const Team& team, const SortedNames& users) {
  const PlannedTeam& planned = context.plan.teams.at(team.name);
  std::map<std::string, std::string> existing;
  for (const SortedNames& names : {planned.admins, planned.members}) {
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
        team_member_mark(team.name, user), desired, current,
        context.make_send_callback(desired.empty() ? contract::kRemoveTeamMember : contract::kAddTeamMember,
                                   {.team = {team.name}, .user = user, .admin = desired == "admin"})));
  }
  return {};
}

// Likewise, in the environments being migrated.
Result<> migrate_roles(MigrationContext& context, const Team& team, const SortedNames& teams,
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
        return fail(errors::MigrationRoleTooWide{});
      }
      return context.make_send_callback(contract::kGrantTeamRole, {{team.name}, grant})();
    };
    TRYV(context.reconcile_property(team_role_mark(team.name, grant), desired.contains(grant) ? "yes" : "",
                                    existing.contains(grant) ? "yes" : "", change));
  }
  return {};
}

Result<> migrate_shared_configs(MigrationContext& context, const std::string& team) {
  const auto shared = context.applications.find(context.plan.shared_application);
  if (shared == context.applications.end()) return {};
  for (const std::string& config : context.plan.teams.at(team).shared_configs) {
    // As with an application, its owner has rights in all environments.
    if (!context.marks.find_foreign_owner("owner/" + config).empty()) {
      const std::string& owner = shared->second.config_teams[config];
      if (!would_gain_rights(context.inventory, owner, context.plan, team)) {
        report_other_owner(context, config, team, owner);
        continue;
      }
      context.report.problems.add(errors::MigrationApplicationOfOtherTeam{.team = owner}, config);
      context.withheld_shared_configs.insert(config);
      continue;
    }
    TRYV(context.reconcile_property(
        "owner/" + config, team, shared->second.config_teams[config],
        context.make_send_callback(contract::kPutApplication,
                                   {.name = shared->first, .config_teams = TeamByConfigName{{config, team}}})));
  }
  return {};
}

// A secret that was revoked once stays revoked on the server.
Result<> migrate_access_keys(MigrationContext& context, const std::string& environment, const std::string& application,
                             const ClientAuthInfo& access) {
  const std::string prefix = fmt::format("key/{}/{}/", environment, application);
  SortedNames valid;
  for (const auto& [id, secret] : access.secrets_by_key_id) {
    const auto add = [&]() -> Result<> {
      if (!is_valid_apollo_secret(secret)) return fail(errors::MigrationSecretInvalid{});
      if (context.target.is_dry_run) return {};
      TRY(const auto created, context.target.call(contract::kCreateAccessKey, {.application = application,
                                                                               .environment = environment,
                                                                               .description = "imported from Apollo",
                                                                               .apollo_secret = secret}));
      valid.insert(created.key.id);
      if (created.key.revoked) context.record_local_modification(prefix + created.key.id);
      context.report.non_config_change_count += context.marks.get(prefix + created.key.id).empty() ? 1 : 0;
      TRYV(context.marks.set(prefix + created.key.id, "yes"));
      return context.marks.flush();
    };
    TRY(const bool is_added, context.record_step_result(prefix + id, add()));
    if (!is_added) return {};
  }
  if (context.target.is_dry_run) return {};  // only the server can tell which key has which secret
  for (const auto& [id, value] : context.marks.list_by_prefix(prefix)) {
    if (valid.contains(id)) continue;
    if (auto revoked = context.target.call(contract::kRevokeAccessKey, {id});
        !revoked && revoked.error().code != Code::not_found)
      return fail(std::move(revoked).error());
    context.report.notes.add(errors::MigrationKeysRevoked{}, prefix + id);
    TRYV(context.marks.set(prefix + id, ""));
  }
  return {};
}

Result<> migrate_anonymous_read(MigrationContext& context, const EnvironmentMigration& environment,
                                const std::string& application, bool allow) {
  const std::vector<std::string>& open = context.applications.at(application).anonymous_read_environments;
  const bool is_open = std::ranges::find(open, environment.name) != open.end();
  TRYV(context.reconcile_property(fmt::format("anonymous-read/{}/{}", environment.name, application),
                                  allow ? "yes" : "", is_open ? "yes" : "", [&]() -> Result<> {
                                    if (allow && has_local_configs(environment, application)) {
                                      return fail(errors::MigrationWouldOpenLocalConfigs{});
                                    }
                                    return context.make_send_callback(
                                        contract::kPutApplication,
                                        {.name = application,
                                         .anonymous_read = std::map<std::string, bool>{{environment.name, allow}}})();
                                  }));
  return {};
}

// Opens the environment of a server without a login, because its clients also ask for names that have no configs.
Result<> open_environment(MigrationContext& context, EnvironmentMigration& environment) {
  bool should_open = environment.planned.anonymous_read && !environment.source.needs_credential;
  const auto existing = context.inventory.environments.find(environment.name);
  const bool is_open = existing != context.inventory.environments.end() && existing->second.anonymous_read;
  if (should_open && !is_open && has_local_configs(environment, "")) {
    context.report.notes.add(errors::MigrationEnvironmentStaysClosed{.environment = environment.name},
                             environment.name);
    should_open = false;
  }
  environment.is_open = should_open;
  const std::string mark = "anonymous-read/" + environment.name;
  if (is_open && context.marks.get(mark).empty()) return {};  // whoever has opened it decides when it is closed
  TRYV(context.reconcile_property(
      mark, should_open ? "yes" : "", is_open ? "yes" : "",
      context.make_send_callback(contract::kPutEnvironment,
                                 {.values = {.name = environment.name, .anonymous_read = should_open}})));
  return {};
}

}  // namespace

Result<PasswordHashes> read_accounts(MigrationContext& context) {
  if (context.plan.users.empty() || context.plan.server_url.empty()) return PasswordHashes();
  if (context.plan.kind == SourceKind::nacos) return read_nacos_accounts(context);
  TRYV(report_disabled_apollo_users(context));
  return PasswordHashes();
}

Result<> migrate_ownership(MigrationContext& context, const PasswordHashes& password_hashes,
                           const EnvironmentMigrations& environments) {
  TRY(const SortedNames users, migrate_users(context, password_hashes));
  const auto add_team = [&](const std::string& name) {
    return context.make_create_callback(contract::kPutTeam, {{name}, context.plan.teams.at(name).description})();
  };
  const std::map<std::string, Team>& existing = context.inventory.teams;
  TRY(const SortedNames teams, create_principals(context, "team", context.plan.teams, existing, add_team));
  TRYV(migrate_applications(context, teams));
  const auto advance = context.target.show_progress(errors::MigrationProgressRoles{}, teams.size());
  for (const std::string& name : teams) {
    const Team team = existing.contains(name) ? existing.at(name) : Team{.name = name};
    TRYV(migrate_roles(context, team, teams, environments));
    TRYV(migrate_members(context, team, users));
    TRYV(migrate_shared_configs(context, name));
    advance(1);
  }
  return context.marks.flush();
}

Result<> migrate_client_access(MigrationContext& context, EnvironmentMigration& environment) {
  TRYV(open_environment(context, environment));
  const auto advance = context.target.show_progress(errors::MigrationProgressAccess{.environment = environment.name},
                                                    environment.source.auth_by_application.size());
  for (const auto& [application, access] : environment.source.auth_by_application) {
    advance(1);
    if (!context.applications.contains(application)) continue;
    TRYV(migrate_access_keys(context, environment.name, application, access));
    TRYV(migrate_anonymous_read(context, environment, application,
                                !environment.is_open && context.allows_anonymous_read(environment, application)));
  }
  return context.marks.flush();
}

}  // namespace cc::importers
