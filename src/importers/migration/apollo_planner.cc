#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "importers/migration/errors.h"
#include "importers/migration/planner.h"
#include "importers/migration/source_environment.h"
#include "importers/source_client.h"
#include "model/name_validation.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

using UserNames = std::set<std::string>;

// A namespace in one cluster of one environment, and the role that each user has for it.
struct NamespaceRoles {
  std::string environment;
  ApolloNamespace ns;
  std::map<std::string, Role> roles_by_user{};  // developer or publisher
};

// An application in all environments.
struct PortalApplication {
  ApolloApplication info;
  std::vector<NamespaceRoles> namespaces{};
  UserNames masters{};
};

// The Open API has neither users nor roles, so these are the requests of the portal's own pages.
Result<SourceClient> log_in_to_portal(const SourceOptions& options, json::value& system) {
  TRY(SourceClient portal, SourceClient::create(options.url, options.ca_file));
  portal.add_header("Authorization", "Basic " + to_base64(options.user + ":" + options.password));
  TRY(const http::ClientResponse response, portal.send("GET", "/system-info"));
  system = parse_json_or_null(response.body);
  if (response.status != 200 || array_or_empty(system, "environments").empty())
    return fail(errors::ApolloPortalRefused{.url = options.url, .status = response.status});
  // With a session, the portal does not hash the password for each request.
  if (const std::string_view cookie = response.header("Set-Cookie"); !cookie.empty())
    portal.add_header("Cookie", std::string(cookie.substr(0, cookie.find(';'))));
  return portal;
}

// The display names of a portal's users. Both are empty if it has a directory, which marks no user as enabled.
struct PortalUsers {
  std::map<std::string, std::string> enabled;
  UserNames disabled;
};

Result<PortalUsers> fetch_portal_users(SourceClient& portal) {
  TRY(const json::value listed, portal.get_json("/users?keyword=&includeInactiveUsers=true&limit=100000"));
  PortalUsers users;
  for (const json::value& entry : array_or_empty(listed)) {
    if (string_field(entry, "enabled") == "1") {
      users.enabled.emplace(string_field(entry, "userId"), string_field(entry, "name"));
    } else {
      users.disabled.insert(string_field(entry, "userId"));
    }
  }
  if (users.enabled.empty()) users.disabled.clear();
  return users;
}

UserNames parse_user_ids(const json::value& roles, std::string_view member) {
  UserNames names;
  for (const json::value& entry : array_or_empty(roles, member))
    names.insert(string_field(entry, "userId"));
  return names;
}

// A role is for a namespace everywhere, for a namespace in one environment, or for all namespaces of one cluster.
Result<> read_portal_roles(SourceClient& portal, PortalApplication& application) {
  const std::string base = "/apps/" + percent_encode(application.info.id);
  TRY(const json::value app_roles, portal.get_json(base + "/role_users"));
  application.masters = parse_user_ids(app_roles, "masterUsers");
  std::map<std::string, json::value> responses;
  for (NamespaceRoles& entry : application.namespaces) {
    const std::string environment = percent_encode(entry.environment), name = percent_encode(entry.ns.name);
    for (const std::string& path :
         {fmt::format("{}/namespaces/{}/role_users", base, name),
          fmt::format("{}/envs/{}/namespaces/{}/role_users", base, environment, name),
          fmt::format("{}/envs/{}/clusters/{}/ns_role_users", base, environment, percent_encode(entry.ns.cluster))}) {
      if (!responses.contains(path)) {
        TRY(responses[path], fetch_apollo_json(portal, path));
      }
      for (const std::string& user : parse_user_ids(responses[path], "modifyRoleUsers"))
        entry.roles_by_user.emplace(user, Role::developer);
      for (const std::string& user : parse_user_ids(responses[path], "releaseRoleUsers"))
        entry.roles_by_user[user] = Role::publisher;
    }
  }
  return {};
}

std::string target_environment_name(std::string name) {
  std::ranges::transform(name, name.begin(), to_ascii_lower);
  return name == "pro" ? "prod" : name;
}

class ApolloPlanBuilder {
 public:
  explicit ApolloPlanBuilder(const SourceOptions& options)
      : options_(options), plan_{.kind = SourceKind::apollo, .shared_application = options.target.shared_application} {}

  Result<MigrationPlan> build_from_portal() && {
    json::value system;
    TRY(SourceClient portal, log_in_to_portal(options_, system));
    plan_.server_url = options_.url;
    plan_.user = options_.user;
    Result<> failure;
    for (const json::value& entry : array_or_empty(system, "environments")) {
      const std::string name = string_field(entry, "env"), addresses = string_field(entry, "metaServerAddress");
      PlannedEnvironment& environment = plan_.environments[name];
      environment = {.target = target_environment_name(name),
                     .config_service_url = addresses.substr(0, addresses.find(','))};
      if (const Result<> read = add_environment(name); !read) {
        environment.target.clear();
        plan_.not_migrated.emplace_back(errors::PlanLeftEnvironment{.name = name, .cause = read.error()});
        failure = read;
      }
    }
    if (applications_.empty()) TRYV(std::move(failure));
    TRYV(add_users(portal));
    TRYV(read_in_parallel(portal, applications_.size(), [&](SourceClient& worker, std::size_t index) {
      return read_portal_roles(worker, applications_[index]);
    }));
    return finish();
  }

  Result<MigrationPlan> build_from_environment(const std::string& config_service_url) && {
    const std::string& url = config_service_url.empty() ? options_.url : config_service_url;
    TRY(SourceClient server, SourceClient::create(url, options_.ca_file));
    TRY(const http::ClientResponse response, server.send("GET", "/services/admin"));
    if (response.status != 200) return fail(errors::ApolloMigrationSourceUnknown{.url = url});
    const std::string name = options_.environment.empty() ? std::string(kUnnamedEnvironment) : options_.environment;
    const std::string& target = options_.target.environment;
    plan_.environments[name] = {.target = target.empty() ? target_environment_name(options_.environment) : target,
                                .config_service_url = url,
                                .admin_service_url = config_service_url.empty() ? "" : options_.url};
    TRYV(add_environment(name));
    for (PortalApplication& application : applications_) {
      if (!application.info.owner.empty()) application.masters = {application.info.owner};
    }
    plan_.not_migrated.emplace_back(errors::PlanLeftWithoutPortal{});
    return finish();
  }

 private:
  Result<> add_environment(const std::string& name) {
    TRY(SourceEnvironment source, fetch_source_environment(plan_, name, options_, {}));
    plan_.environments[name].anonymous_read = !source.needs_credential;
    for (const ApolloApplication& application : source.apollo_applications) {
      const auto [index, is_new] = indexes_.emplace(application.id, applications_.size());
      if (is_new) applications_.push_back({.info = application});
      for (const ApolloNamespace& ns : application.namespaces) {
        applications_[index->second].namespaces.push_back({.environment = name, .ns = ns});
        if (ns.is_public)
          plan_.applications[plan_.shared_application].anonymous_read |=
              source.needs_credential && !source.auth_by_application[plan_.shared_application].needs_credential;
      }
      PlannedApplication& planned = plan_.applications[application.id];
      const ClientAuthInfo& access = source.auth_by_application[application.id];
      planned.anonymous_read |= source.needs_credential && !access.needs_credential;
      if (!access.secrets_by_key_id.empty())
        planned.comments.emplace_back(
            errors::PlanAccessKeys{.count = access.secrets_by_key_id.size(), .environment = name});
    }
    return {};
  }

  // With a directory, a local user would keep a person from logging in here.
  Result<> add_users(SourceClient& portal) {
    TRY(const PortalUsers users, fetch_portal_users(portal));
    uses_ldap_ = users.enabled.empty();
    for (const auto& [user, display_name] : users.enabled)
      plan_.users[user].display_name = display_name;
    disabled_users_ = users.disabled;
    if (!disabled_users_.empty())
      plan_.not_migrated.emplace_back(errors::PlanLeftDisabledUsers{.names = disabled_users_});
    return {};
  }

  MigrationPlan finish() {
    for (PortalApplication& application : applications_) {
      std::erase_if(application.masters, [&](const std::string& user) { return disabled_users_.contains(user); });
      owner_teams_[application.info.department_id].try_emplace(application.masters);
    }
    for (const PortalApplication& application : applications_) {
      if (application.info.id == plan_.shared_application) {
        plan_.exclude.push_back(application.info.id + "+*");
        plan_.not_migrated.emplace_back(errors::PlanLeftSharedName{.name = application.info.id});
      } else {
        add_application(application);
      }
    }
    plan_.not_migrated.emplace_back(errors::PlanLeftApolloPasswords{});
    plan_.not_migrated.emplace_back(errors::PlanLeftOfApollo{.count = kMaxHistoryReleases});
    return std::move(plan_);
  }

  std::string add_team(const std::string& preferred_name, const PlannedTeam& team) {
    for (const UserNames& users : {team.admins, team.members}) {
      for (const std::string& user : users)
        plan_.users[user].use_existing = uses_ldap_;
    }
    std::string name = make_unique_name(preferred_name,
                                        [&](const std::string& candidate) { return !plan_.teams.contains(candidate); });
    plan_.teams.emplace(name, team);
    return name;
  }

  // The applications of a department that have the same administrators belong to one team.
  void add_application(const PortalApplication& application) {
    const ApolloApplication& info = application.info;
    std::map<UserNames, std::string>& department_teams = owner_teams_[info.department_id];
    std::string& team = department_teams[application.masters];
    const PlannedTeam owners{.description = info.department, .admins = application.masters};
    if (team.empty())
      team = add_team(
          department_teams.size() == 1 && validate_new_name(info.department_id, "team") ? info.department_id : info.id,
          owners);
    plan_.applications[info.id].team = team;
    plan_.applications[info.id].description = join_with_semicolons(
        {info.name == info.id ? "" : info.name, info.department, info.owner.empty() ? "" : "owner: " + info.owner});

    std::vector<NamespaceRoles> private_namespaces;
    std::map<std::string, std::vector<NamespaceRoles>> shared;
    for (const NamespaceRoles& entry : application.namespaces)
      (entry.ns.is_public ? shared[entry.ns.name] : private_namespaces).push_back(entry);
    const UserRoles roles = compute_user_roles(info.id, private_namespaces, application.masters);
    add_editors(info.id, {.application = info.id}, roles.complete);
    add_editors(info.id + "-partial", {.application = info.id}, roles.partial, true);
    for (const auto& [name, occurrences] : shared) {
      // Only the roles for a team apply to one shared config, so one with editors needs a team of its own.
      const RolesByUser editors = compute_user_roles(name, occurrences, application.masters).complete;
      const std::string owner = editors.empty() ? team : add_team(name, owners);
      plan_.teams[owner].shared_configs.insert(occurrences.front().ns.config_name());
      add_editors(name, {.team = owner}, editors);
    }
  }

  using RoleByEnvironment = std::map<std::string, Role>;
  using RolesByUser = std::map<std::string, RoleByEnvironment>;

  // The role that each user has for all namespaces in an environment, and a higher one that they have for only some.
  struct UserRoles {
    RolesByUser complete, partial;
  };

  UserRoles compute_user_roles(const std::string& subject, const std::vector<NamespaceRoles>& namespaces,
                               const UserNames& masters) {
    std::map<std::string, std::size_t> counts;                                // by environment
    std::map<std::pair<std::string, std::string>, std::multiset<Role>> held;  // by user and environment
    for (const NamespaceRoles& entry : namespaces) {
      ++counts[entry.environment];
      for (const auto& [user, role] : entry.roles_by_user) {
        if (!masters.contains(user) && !disabled_users_.contains(user)) held[{user, entry.environment}].insert(role);
      }
    }
    UserRoles out;
    UserNames partial;
    for (const auto& [user_environment, roles] : held) {
      const auto& [user, environment] = user_environment;
      const Role lowest = roles.contains(Role::developer) ? Role::developer : Role::publisher;
      if (roles.size() == counts[environment]) out.complete[user][environment] = lowest;
      if (roles.count(lowest) == counts[environment]) continue;
      partial.insert(user);
      out.partial[user][environment] = roles.contains(Role::publisher) ? Role::publisher : Role::developer;
    }
    if (!partial.empty())
      plan_.not_migrated.emplace_back(errors::PlanLeftPartialRole{.names = partial, .application = subject});
    return out;
  }

  // Users with the same roles become one team.
  void add_editors(const std::string& subject, const AccessScope& scope, const RolesByUser& editors,
                   bool is_optional = false) {
    std::map<RoleByEnvironment, PlannedTeam> teams;
    for (const auto& [user, roles] : editors)
      teams[roles].members.insert(user);
    for (auto& [roles, team] : teams) {
      for (const auto& [environment, role] : roles)
        team.roles.insert({role, {environment, scope.application, scope.team}});
      team.is_optional = is_optional;
      if (is_optional) team.comments.emplace_back(errors::PlanOptionalTeam{.application = scope.application});
      const bool publishes =
          std::ranges::all_of(team.roles, [](const Grant& grant) { return grant.role == Role::publisher; });
      add_team(subject + (publishes ? "-publishers" : "-developers"), team);
    }
  }

  const SourceOptions& options_;
  MigrationPlan plan_;
  std::vector<PortalApplication> applications_;
  std::map<std::string, std::size_t> indexes_;                           // in applications_, by ID
  std::map<std::string, std::map<UserNames, std::string>> owner_teams_;  // teams, by department and administrators
  UserNames disabled_users_;
  bool uses_ldap_ = false;
};

}  // namespace

Result<std::set<std::string>> fetch_disabled_apollo_users(const SourceOptions& options) {
  json::value system;
  TRY(SourceClient portal, log_in_to_portal(options, system));
  TRY(PortalUsers users, fetch_portal_users(portal));
  return std::move(users.disabled);
}

Result<MigrationPlan> plan_apollo_migration(const SourceOptions& options, const std::string& config_service_url) {
  return options.user.empty() ? ApolloPlanBuilder(options).build_from_environment(config_service_url)
                              : ApolloPlanBuilder(options).build_from_portal();
}

}  // namespace cc::importers
