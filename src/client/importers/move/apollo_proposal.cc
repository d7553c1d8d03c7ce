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
#include "client/importers/move/errors.h"
#include "client/importers/move/old_environment.h"
#include "client/importers/move/proposal.h"
#include "client/importers/server.h"
#include "model/name_check.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

using UserNames = std::set<std::string>;

// A namespace in one cluster of one environment, and the role that each user has for it.
struct HeldNamespace {
  std::string environment;
  ApolloNamespace space;
  std::map<std::string, Role> holders{};  // developer or publisher
};

// An application in all environments.
struct PortalApplication {
  ApolloApplication about;
  std::vector<HeldNamespace> namespaces{};
  UserNames masters{};
};

// The Open API has neither users nor roles, so these are the requests of the portal's own pages.
Result<Server> log_in_to_portal(const Options& options, json::value& system) {
  TRY(Server portal, Server::make(options.url, options.ca_file));
  portal.add_header("Authorization", "Basic " + to_base64(options.user + ":" + options.password));
  TRY(const http::ClientResponse answer, portal.send("GET", "/system-info"));
  boost::system::error_code broken;
  system = json::parse(answer.body, broken);
  if (answer.status != 200 || array_of(system, "environments").empty())
    return fail(errors::ApolloPortalRefused{.url = options.url, .status = answer.status});
  // With a session, the portal does not hash the password for each request.
  if (const std::string_view cookie = answer.header("Set-Cookie"); !cookie.empty())
    portal.add_header("Cookie", std::string(cookie.substr(0, cookie.find(';'))));
  return portal;
}

UserNames users_in(const json::value& roles, std::string_view member) {
  UserNames names;
  for (const json::value& each : array_of(roles, member))
    names.insert(text_of(each, "userId"));
  return names;
}

// A role is for a namespace everywhere, for a namespace in one environment, or for all namespaces of one cluster.
Result<> read_portal_roles(Server& portal, PortalApplication& application) {
  const std::string base = "/apps/" + percent_encode(application.about.id);
  TRY(const json::value own, portal.get_json(base + "/role_users"));
  application.masters = users_in(own, "masterUsers");
  std::map<std::string, json::value> answers;
  for (HeldNamespace& each : application.namespaces) {
    const std::string environment = percent_encode(each.environment), name = percent_encode(each.space.name);
    for (const std::string& path :
         {fmt::format("{}/namespaces/{}/role_users", base, name),
          fmt::format("{}/envs/{}/namespaces/{}/role_users", base, environment, name),
          fmt::format("{}/envs/{}/clusters/{}/ns_role_users", base, environment, percent_encode(each.space.cluster))}) {
      if (!answers.contains(path)) {
        TRY(answers[path], find_in_apollo(portal, path));
      }
      for (const std::string& user : users_in(answers[path], "modifyRoleUsers"))
        each.holders.emplace(user, Role::developer);
      for (const std::string& user : users_in(answers[path], "releaseRoleUsers"))
        each.holders[user] = Role::publisher;
    }
  }
  return {};
}

std::string environment_here(std::string name) {
  std::ranges::transform(name, name.begin(), lower);
  return name == "pro" ? "prod" : name;
}

class ApolloProposal {
 public:
  explicit ApolloProposal(const Options& options)
      : options_(options), plan_{.kind = Kind::apollo, .shared_application = options.target.shared_application} {}

  Result<MovePlan> of_portal() && {
    json::value system;
    TRY(Server portal, log_in_to_portal(options_, system));
    Result<> failure;
    for (const json::value& each : array_of(system, "environments")) {
      const std::string name = text_of(each, "env"), addresses = text_of(each, "metaServerAddress");
      PlannedEnvironment& environment = plan_.environments[name];
      environment = {.to = environment_here(name), .config_service = addresses.substr(0, addresses.find(','))};
      if (const Result<> read = add_environment(name); !read) {
        environment.to.clear();
        plan_.left_behind.emplace_back(errors::PlanLeftEnvironment{.name = name, .cause = read.error()});
        failure = read;
      }
    }
    if (applications_.empty()) TRYV(std::move(failure));
    TRYV(add_users(portal));
    TRYV(read_in_parallel(portal, applications_.size(), [&](Server& own, std::size_t index) {
      return read_portal_roles(own, applications_[index]);
    }));
    return finish();
  }

  Result<MovePlan> of_one_environment(const std::string& config_service) && {
    const std::string& url = config_service.empty() ? options_.url : config_service;
    TRY(Server server, Server::make(url, options_.ca_file));
    TRY(const http::ClientResponse answer, server.send("GET", "/services/admin"));
    if (answer.status != 200) return fail(errors::ApolloMoveSourceUnknown{.url = url});
    const std::string name = options_.environment.empty() ? std::string(kUnnamedEnvironment) : options_.environment;
    const std::string& to = options_.target.environment;
    plan_.environments[name] = {.to = to.empty() ? environment_here(options_.environment) : to,
                                .config_service = url,
                                .admin_service = config_service.empty() ? "" : options_.url};
    TRYV(add_environment(name));
    for (PortalApplication& each : applications_) {
      if (!each.about.owner.empty()) each.masters = {each.about.owner};
    }
    plan_.left_behind.emplace_back(errors::PlanLeftWithoutPortal{});
    return finish();
  }

 private:
  Result<> add_environment(const std::string& name) {
    TRY(OldEnvironment old, list_environment(plan_, name, options_, {}));
    for (const ApolloApplication& each : old.apollo_applications) {
      const auto [index, is_new] = indexes_.emplace(each.id, applications_.size());
      if (is_new) applications_.push_back({.about = each});
      for (const ApolloNamespace& space : each.namespaces) {
        applications_[index->second].namespaces.push_back({.environment = name, .space = space});
        if (space.is_public)
          plan_.applications[plan_.shared_application].anonymous_read |=
              !old.access[plan_.shared_application].needs_credential;
      }
      PlannedApplication& planned = plan_.applications[each.id];
      const ClientAccess& access = old.access[each.id];
      planned.anonymous_read |= !access.needs_credential;
      if (!access.secrets.empty())
        planned.remarks.emplace_back(errors::PlanAccessKeys{.count = access.secrets.size(), .environment = name});
    }
    return {};
  }

  // A portal with a directory marks no user as enabled. A local user would keep such a person from logging in here.
  Result<> add_users(Server& portal) {
    TRY(const json::value users, portal.get_json("/users?keyword=&includeInactiveUsers=true&limit=100000"));
    const auto is_enabled = [](const json::value& each) { return text_of(each, "enabled") == "1"; };
    has_directory_ = std::ranges::none_of(array_of(users), is_enabled);
    if (has_directory_) return {};
    for (const json::value& each : array_of(users)) {
      if (is_enabled(each)) {
        plan_.users[text_of(each, "userId")].display_name = text_of(each, "name");
      } else {
        disabled_.insert(text_of(each, "userId"));
      }
    }
    if (!disabled_.empty()) plan_.left_behind.emplace_back(errors::PlanLeftDisabledUsers{.names = disabled_});
    return {};
  }

  MovePlan finish() {
    for (PortalApplication& each : applications_) {
      std::erase_if(each.masters, [&](const std::string& user) { return disabled_.contains(user); });
      owners_[each.about.department_id].try_emplace(each.masters);
    }
    for (const PortalApplication& each : applications_) {
      if (each.about.id == plan_.shared_application) {
        plan_.exclude.push_back(each.about.id + "+*");
        plan_.left_behind.emplace_back(errors::PlanLeftSharedName{.name = each.about.id});
      } else {
        add_application(each);
      }
    }
    plan_.left_behind.emplace_back(errors::PlanLeftApolloPasswords{});
    plan_.left_behind.emplace_back(errors::PlanLeftOfApollo{.count = kLongestHistory});
    return std::move(plan_);
  }

  std::string add_team(const std::string& wanted, const PlannedTeam& team) {
    for (const UserNames& users : {team.admins, team.members}) {
      for (const std::string& user : users)
        plan_.users[user].existing = has_directory_;
    }
    std::string name = free_name(wanted, [&](const std::string& each) { return !plan_.teams.contains(each); });
    plan_.teams.emplace(name, team);
    return name;
  }

  // The applications of a department that have the same administrators belong to one team.
  void add_application(const PortalApplication& application) {
    const ApolloApplication& about = application.about;
    std::map<UserNames, std::string>& of_department = owners_[about.department_id];
    std::string& team = of_department[application.masters];
    const PlannedTeam owners{.description = about.department, .admins = application.masters};
    if (team.empty())
      team = add_team(
          of_department.size() == 1 && check_new_name(about.department_id, "team") ? about.department_id : about.id,
          owners);
    plan_.applications[about.id].team = team;
    plan_.applications[about.id].description =
        joined_description({about.name == about.id ? "" : about.name, about.department,
                            about.owner.empty() ? "" : "owner: " + about.owner});

    std::vector<HeldNamespace> own;
    std::map<std::string, std::vector<HeldNamespace>> shared;
    for (const HeldNamespace& each : application.namespaces)
      (each.space.is_public ? shared[each.space.name] : own).push_back(each);
    add_editors(about.id, {.application = about.id}, roles_for(about.id, own, application.masters));
    for (const auto& [name, places] : shared) {
      // Only the roles for a team apply to one shared config, so one with editors needs a team of its own.
      const RolesOfUsers editors = roles_for(name, places, application.masters);
      const std::string owner = editors.empty() ? team : add_team(name, owners);
      plan_.teams[owner].shared_configs.insert(places.front().space.config_name());
      add_editors(name, {.team = owner}, editors);
    }
  }

  using RoleByEnvironment = std::map<std::string, Role>;
  using RolesOfUsers = std::map<std::string, RoleByEnvironment>;

  // The role that each user has for all of these namespaces in an environment.
  RolesOfUsers roles_for(const std::string& what, const std::vector<HeldNamespace>& namespaces,
                         const UserNames& masters) {
    std::map<std::string, std::size_t> counts;                                // by environment
    std::map<std::pair<std::string, std::string>, std::multiset<Role>> held;  // by user and environment
    for (const HeldNamespace& each : namespaces) {
      ++counts[each.environment];
      for (const auto& [user, role] : each.holders) {
        if (!masters.contains(user) && !disabled_.contains(user)) held[{user, each.environment}].insert(role);
      }
    }
    RolesOfUsers out;
    UserNames partial;
    for (const auto& [who, roles] : held) {
      const auto& [user, environment] = who;
      const Role least = roles.contains(Role::developer) ? Role::developer : Role::publisher;
      if (roles.size() == counts[environment]) out[user][environment] = least;
      if (roles.count(least) < counts[environment]) partial.insert(user);
    }
    if (!partial.empty())
      plan_.left_behind.emplace_back(errors::PlanLeftPartialRole{.names = partial, .application = what});
    return out;
  }

  // Users with the same roles become one team.
  void add_editors(const std::string& what, const Scope& scope, const RolesOfUsers& editors) {
    std::map<RoleByEnvironment, PlannedTeam> teams;
    for (const auto& [user, roles] : editors)
      teams[roles].members.insert(user);
    for (auto& [roles, team] : teams) {
      for (const auto& [environment, role] : roles)
        team.roles.insert({role, {environment, scope.application, scope.team}});
      const bool publishes =
          std::ranges::all_of(team.roles, [](const Grant& each) { return each.role == Role::publisher; });
      add_team(what + (publishes ? "-publishers" : "-developers"), team);
    }
  }

  const Options& options_;
  MovePlan plan_;
  std::vector<PortalApplication> applications_;
  std::map<std::string, std::size_t> indexes_;                      // in applications_, by ID
  std::map<std::string, std::map<UserNames, std::string>> owners_;  // teams, by department and administrators
  UserNames disabled_;
  bool has_directory_ = false;
};

}  // namespace

Result<MovePlan> propose_apollo_move(const Options& options, const std::string& config_service) {
  return options.user.empty() ? ApolloProposal(options).of_one_environment(config_service)
                              : ApolloProposal(options).of_portal();
}

}  // namespace cc::importers
