#include "server/service/audit/audit_search.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "model/audit_subjects.h"
#include "model/team.h"
#include "server/identity/user_directory.h"
#include "server/service/authorization.h"
#include "server/service/cluster/errors.h"

namespace cc::service {
namespace {

// A team with what it has now. Without a name, it has nothing.
struct AuditedTeam {
  AuditedTeam(const identity::UserDirectory& directory, std::string team)
      : name(std::move(team)),
        shared_application(directory.auth_policy().shared_application),
        config_teams(directory.config_teams()) {
    if (name.empty()) return;
    for (const auto& [application, owner] : *directory.application_teams()) {
      if (owner == name) applications.insert(application);
    }
  }

  // Adds subjects that every record of the team has one of.
  void add_subjects(AuditSubjects& subjects) const {
    if (name.empty()) return;
    subjects.teams.insert(name);
    subjects.applications.insert(applications.begin(), applications.end());
    if (config_teams && std::ranges::any_of(*config_teams, [&](const auto& entry) { return entry.second == name; }))
      subjects.applications.insert(shared_application);
  }

  bool is_concerned(const AuditRecord& record, const AuditSubjects& subjects) const {
    const auto is_own = [&](const std::string& application) { return applications.contains(application); };
    if (subjects.teams.contains(name) || std::ranges::any_of(subjects.applications, is_own)) return true;
    const ConfigAddressParts config = split_config_address(record.target);
    return config_teams && !name.empty() && config.application == shared_application &&
           find_governing_team(*config_teams, std::string(config.name)) == name;
  }

  std::string name, shared_application;
  std::shared_ptr<const TeamByConfigName> config_teams;
  std::set<std::string> applications;
};

// For a caller who cannot read the whole log.
bool can_read_audit_record(const identity::Caller& caller, const AuditRecord& record, const AuditSubjects& subjects) {
  const std::string environment = find_audit_environment(record);
  const auto audits_application = [&](const std::string& application) {
    return caller.has_permission(Permission::read_audit, environment, application);
  };
  if (targets_part_of_application(record)) {
    const std::string& application = *subjects.applications.begin();
    return audits_application(application) || caller.has_permission(Permission::publish, environment, application) ||
           caller.has_permission(Permission::publish, ConfigAddress::from_parts(split_config_address(record.target)));
  }
  // These also say something about other applications and teams.
  if (record.action.starts_with("environment.") || record.action.starts_with("user.")) return false;
  if (!subjects.applications.empty() && std::ranges::all_of(subjects.applications, audits_application)) return true;
  if (record.before_json.contains("\"team of ") || record.after_json.contains("\"team of ")) return false;
  return std::ranges::any_of(subjects.teams, [&](const std::string& team) {
    return caller.has_permission_in_entire_scope(Permission::read_audit,
                                                 {.environment = environment, .application = {}, .team = team});
  });
}

bool has_records_of_team(const identity::Caller& caller, const std::string& team) {
  const AccessScope scope{.environment = {}, .application = {}, .team = team};
  return !team.empty() && (caller.has_permission_anywhere_in_scope(Permission::read_audit, scope) ||
                           caller.has_permission_anywhere_in_scope(Permission::publish, scope));
}

Result<> authorize_audit_target(ServiceContext& services, const RequestContext& ctx, const std::string& target,
                                const ConfigAddressParts& scope) {
  // A user with the permission to publish in an application can see its audit records, including denied attempts.
  if (!scope.application.empty() && ctx.caller->has_permission(Permission::publish, ConfigAddress::from_parts(scope)))
    return {};
  auto allowed = authorize(services, ctx, Permission::read_audit, AuditAction::audit_read, target, scope.environment,
                           scope.application);
  if (!allowed && scope.application.empty() && ctx.caller->has_permission_anywhere(Permission::publish))
    return fail(std::move(allowed).error().with_advice(errors::AuditOfOwnApplications{}));
  return allowed;
}

}  // namespace

Result<> prepare_audit_search(ServiceContext& services, const RequestContext& ctx, AuditFilter& filter) {
  const identity::Caller& caller = *ctx.caller;
  const bool is_path = filter.target.contains('/');
  const std::string prefix = filter.target_prefix(), name = is_path ? "" : filter.target;
  const ConfigAddressParts scope = is_path ? split_config_address(prefix) : ConfigAddressParts{};
  const bool has_own_records =
      !is_path && (has_records_of_team(caller, filter.team) || has_records_of_team(caller, name) ||
                   (!name.empty() && (caller.has_permission_anywhere(Permission::read_audit, "", name) ||
                                      caller.has_permission_anywhere(Permission::publish, "", name))));
  if (!has_own_records) TRYV(authorize_audit_target(services, ctx, filter.target, scope));
  // The records of a change name all its configs, and in the shared application some can belong to other teams.
  filter.includes_changes = caller.has_permission(Permission::publish, scope.environment, scope.application) ||
                            caller.has_permission(Permission::read_audit, scope.environment, scope.application);
  if (name.empty() && filter.team.empty()) return {};

  const AuditedTeam namesake(*services.user_directory, name), team(*services.user_directory, filter.team);
  if (!name.empty()) filter.subjects = {.applications = {name}, .users = {name}};
  (filter.target.empty() ? team : namesake).add_subjects(filter.subjects);
  const bool is_authorized = is_path || caller.has_permission(Permission::read_audit);
  filter.accepts = [name, namesake, team, is_authorized, reader = ctx.caller](const AuditRecord& record) {
    const AuditSubjects subjects = find_audit_subjects(record);
    const bool has_name = name.empty() || record.target == name || record.target.starts_with(name + '/') ||
                          subjects.applications.contains(name) || subjects.users.contains(name) ||
                          namesake.is_concerned(record, subjects);
    return has_name && (team.name.empty() || team.is_concerned(record, subjects)) &&
           (is_authorized || can_read_audit_record(*reader, record, subjects));
  };
  return {};
}

}  // namespace cc::service
