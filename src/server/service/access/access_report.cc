#include "server/service/access/access_report.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "model/team.h"
#include "server/ldap/user_searcher.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/run_on_worker.h"
#include "server/service/scopes/scopes.h"

namespace cc::service {
namespace {

// Builds the entries for one application. Each scope is in a different environment, and may name a config.
class AccessReport {
 public:
  AccessReport(const identity::UserDirectory& directory, std::vector<ConfigAddress> scopes)
      : directory_(directory), scopes_(std::move(scopes)) {
    probe_.application_teams = directory.application_teams();
    probe_.shared_application = directory.auth_policy().shared_application;
  }

  // Sorted by sort_key().
  std::vector<contract::AccessReportEntry> entries(Timestamp now) {
    std::vector<contract::AccessReportEntry> result;
    if (contract::AccessReportEntry entry = anonymous_entry(); !entry.read_environments.empty())
      result.push_back(std::move(entry));
    for (const User& user : directory_.users()) {
      // A user whose single sign-on has expired only needs to log in again.
      if (!user.disabled || (user.disabled_by_directory && !ldap::is_ldap_account(user.external_account)))
        add_user_entry(result, {.kind = "user", .name = user.name, .description = user.display_name}, user);
    }
    // Their members have access before their first login makes them users.
    std::set<std::string> groups;
    for (const Team& team : directory_.teams()) {
      for (const TeamMember& group : team.groups)
        groups.insert(group.name);
    }
    for (const std::string& group : groups)
      add_user_entry(result, {.kind = "group", .name = "group:" + group}, User{.groups = {group}});
    for (const AccessKey& key : directory_.access_keys()) {
      const identity::CallerPtr caller = directory_.make_caller_if_valid(key, now);
      if (!caller) continue;
      contract::AccessReportEntry entry{
          .kind = "access_key", .name = caller->name, .description = key.description, .created_by = key.created_by};
      add_other_grants(entry, *caller, "key");
      if (!entry.reasons.empty()) result.push_back(with_permissions(std::move(entry), *caller));
    }
    std::ranges::sort(result, {}, sort_key);
    return result;
  }

  static std::string sort_key(const contract::AccessReportEntry& entry) {
    return (entry.kind == "anonymous" ? "0" : entry.kind == "user" ? "1" : "2") + entry.name;
  }

 private:
  void add_user_entry(std::vector<contract::AccessReportEntry>& result, contract::AccessReportEntry entry,
                      const User& user) {
    identity::Caller caller = directory_.make_caller(user);
    add_secrets_obtainable_through_keys(caller);
    probe_.config_teams = caller.config_teams;
    for (const GrantWithSource& held : directory_.team_memberships().grants_with_sources(user)) {
      const char* const source = held.team.empty() ? "own" : held.group.empty() ? "team" : "group";
      add_reason(entry, {.source = source, .grant = held.grant, .team = held.team, .group = held.group});
    }
    add_other_grants(entry, caller, "implied");
    if (!entry.reasons.empty()) result.push_back(with_permissions(std::move(entry), caller));
  }

  // Whoever can create an access key for an application can read the shared secrets that were granted to it.
  void add_secrets_obtainable_through_keys(identity::Caller& caller) const {
    for (const ConfigAddress& target : scopes_) {
      const std::string& environment = target.environment;
      if (target.application != caller.shared_application || caller.has_permission(Permission::reveal, target) ||
          !caller.has_permission_anywhere(Permission::manage_keys, environment))
        continue;
      const auto can_create_key = [&](const identity::EnvironmentsByApplication::value_type& granted) {
        return std::ranges::binary_search(granted.second, environment) &&
               caller.has_permission(Permission::manage_keys, environment, granted.first) &&
               caller.has_permission(Permission::reveal, environment, granted.first);
      };
      if (std::ranges::any_of(directory_.shared_secret_grants(), can_create_key))
        caller.grants.push_back({.role = Role::secrets, .scope = {environment, target.application}});
    }
  }

  // If `target` names no config, access to any config counts.
  static bool has_access(const identity::Caller& caller, Permission permission, const ConfigAddress& target) {
    return target.name.empty() ? caller.has_permission_anywhere(permission, target.environment, target.application)
                               : caller.has_permission(permission, target);
  }

  // It has no reasons if the setting of the node opens all applications.
  contract::AccessReportEntry anonymous_entry() const {
    const identity::Caller& anonymous = directory_.anonymous_caller();
    contract::AccessReportEntry entry{.kind = "anonymous", .name = anonymous.name};
    for (const ConfigAddress& target : scopes_) {
      if (anonymous.has_permission(Permission::read) || !anonymous.has_permission(Permission::read, target)) continue;
      const AccessScope scope{.environment = target.environment, .application = target.application};
      entry.reasons.push_back({.source = "own", .grant = {.role = Role::viewer, .scope = scope}});
    }
    return with_permissions(std::move(entry), anonymous);
  }

  bool grant_applies(const Grant& grant) {
    probe_.grants = {Grant{.role = Role::viewer, .scope = grant.scope}, grant};
    return std::ranges::any_of(scopes_, [&](const ConfigAddress& target) {
      // The owners of a shared config get their permissions from read_draft upwards.
      return probe_.has_permission(Permission::read, target) || has_access(probe_, Permission::read_draft, target);
    });
  }

  // Includes supplementary roles such as emergency, so that they can be found and revoked.
  void add_reason(contract::AccessReportEntry& entry, contract::AccessReason reason) {
    if (reason.grant.role != Role::operator_ && grant_applies(reason.grant) &&
        std::ranges::find(entry.reasons, reason) == entry.reasons.end())
      entry.reasons.push_back(std::move(reason));
  }

  // Adds the caller's grants that are not listed yet.
  void add_other_grants(contract::AccessReportEntry& entry, const identity::Caller& caller, const char* source) {
    for (const Grant& grant : caller.grants) {
      if (std::ranges::find(entry.reasons, grant, &contract::AccessReason::grant) == entry.reasons.end())
        add_reason(entry, {.source = source, .grant = grant});
    }
  }

  contract::AccessReportEntry with_permissions(contract::AccessReportEntry entry,
                                               const identity::Caller& caller) const {
    for (const ConfigAddress& target : scopes_) {
      if (caller.has_permission(Permission::read, target)) entry.read_environments.push_back(target.environment);
      if (caller.has_permission(Permission::reveal, target)) entry.reveal_environments.push_back(target.environment);
      if (has_access(caller, Permission::publish, target)) entry.publish_environments.push_back(target.environment);
    }
    return entry;
  }

  const identity::UserDirectory& directory_;
  const std::vector<ConfigAddress> scopes_;
  identity::Caller probe_{};  // holds one grant at a time, to test whether it covers a scope
};

}  // namespace

Task<Result<Page<contract::AccessReportEntry>>> build_access_report(ServiceContext& services, const RequestContext& ctx,
                                                                    contract::AccessReportQuery query) {
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::inspect, AuditAction::access_report, query.environment,
                                 query.application, query.application));
  CO_TRYV(co_await read_application(services, ctx, query.application));
  if (!query.environment.empty()) CO_TRYV(co_await read_environment(services, ctx, query.environment));
  const identity::UserDirectoryPtr directory = services.user_directory;
  const Timestamp now = services.clock.wall_time();
  const auto make_page = [&](const state::Queries& queries) -> Result<Page<contract::AccessReportEntry>> {
    TRY(const std::vector<Environment> environments, queries.list_environments());
    std::vector<ConfigAddress> scopes;
    for (const Environment& environment : environments) {
      if ((query.environment.empty() || environment.name == query.environment) &&
          ctx.caller->has_permission(Permission::inspect, environment.name, query.application))
        scopes.push_back(ConfigAddress{environment.name, query.application, {}, query.config});
    }
    AccessReport report(*directory, std::move(scopes));
    return paginate_by_name(report.entries(now), query.page, &AccessReport::sort_key,
                            [](const contract::AccessReportEntry&) { return true; });
  };
  co_return co_await query_state(services, ctx, WorkKind::scan, make_page);
}

}  // namespace cc::service
