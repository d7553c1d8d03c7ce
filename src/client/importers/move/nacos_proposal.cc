#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "client/importers/move/errors.h"
#include "client/importers/move/group_division.h"
#include "client/importers/move/proposal.h"
#include "client/importers/nacos_server.h"
#include "model/name_check.h"

namespace cc::importers {
namespace {

constexpr auto kNacosAdministrators = "ROLE_ADMIN";
constexpr std::size_t kRolesInTeam = 90;  // leaves room below the limit of 100
constexpr auto kAnyName = "\n";           // only a wildcard matches it

// Nacos makes a regular expression of a permission, with ".*" for each '*'. So `order.*` also covers order-prod.yml.
bool permission_covers(std::string_view permission, std::string_view resource) {
  const auto is_equal = [](char given, char wanted) {
    return given == wanted || (wanted == '.' && given != *kAnyName);
  };
  std::size_t star = permission.find('*');
  if (!std::ranges::equal(resource.substr(0, star), permission.substr(0, star), is_equal)) return false;
  if (star == std::string_view::npos) return true;
  resource.remove_prefix(star);
  permission.remove_prefix(star + 1);
  for (star = permission.find('*'); star != std::string_view::npos; star = permission.find('*')) {
    const auto found = std::ranges::search(resource, permission.substr(0, star), is_equal);
    if (found.size() != star) return false;
    resource = std::string_view(found.end(), resource.end());
    permission.remove_prefix(star + 1);
  }
  return resource.size() >= permission.size() &&
         std::ranges::equal(resource.substr(resource.size() - permission.size()), permission, is_equal);
}

// Nacos calls a user of LDAP `LDAP_name`. The prefix stays if another user has that name.
std::string user_name_here(const std::string& user, const NacosAccounts& accounts) {
  constexpr std::string_view kOfLdap = "LDAP_";
  if (!user.starts_with(kOfLdap) || accounts.password_hashes.contains(user.substr(kOfLdap.size()))) return user;
  return user.substr(kOfLdap.size());
}

class NacosProposal {
 public:
  NacosProposal(NacosServer server, const Options& options, const NameMappings& mappings)
      : server_(std::move(server)),
        here_(mappings),
        plan_{.kind = Kind::nacos,
              .server = options.url,
              .user = options.user,
              .shared_application = options.target.shared_application} {}

  Result<MovePlan> make(const std::set<std::string>& environments) && {
    add_environments(environments);
    TRYV(read_accounts());
    TRYV(list_configs());
    add_mappings();
    add_applications();
    plan_.left_behind.emplace_back(errors::PlanLeftOfNacos{.count = kLongestHistory});
    return std::move(plan_);
  }

 private:
  std::vector<NacosNamespace> all_namespaces() {
    std::vector<NacosNamespace> all = server_.namespaces();
    const auto names = server_.list("*");
    if (!names) {
      plan_.left_behind.emplace_back(errors::PlanLeftUnlistedNamespaces{.cause = names.error()});
      return all;
    }
    for (const NacosName& each : *names) {
      if (std::ranges::find(all, each.namespace_id, &NacosNamespace::id) == all.end())
        all.push_back({.id = each.namespace_id, .name = each.namespace_id});
    }
    return all;
  }

  // Each gets an environment of its own. `public` chooses last, because a new cluster maps it to dev.
  void add_environments(const std::set<std::string>& existing) {
    std::vector<NacosNamespace> all = all_namespaces();
    if (const auto at = std::ranges::find(all, kNacosPublicNamespace, &NacosNamespace::id); at != all.end())
      std::rotate(at, at + 1, all.end());
    std::set<std::string> taken;
    for (const NacosNamespace& each : all) {
      const std::string name = free_name(check_new_name(each.name, "environment") ? each.name : each.id,
                                         [&](const std::string& one) { return !plan_.environments.contains(one); });
      const std::string now = here_.target_of(MappingKind::nacos_namespace, each.id);
      const std::string to = free_name(existing.contains(now) && !taken.contains(now) ? now : name,
                                       [&](const std::string& one) { return taken.insert(one).second; });
      plan_.environments[name] = {.to = to, .description = each.description, .nacos_namespace = each.id};
      if (to != now && existing.contains(now))
        plan_.environments[name].remarks.emplace_back(errors::PlanMappingChanges{.environment = now});
      names_.emplace(each.id, name);
    }
  }

  Result<> read_accounts() {
    auto accounts = server_.accounts();
    if (!accounts) {
      if (accounts.error().code == Code::unavailable) return fail(std::move(accounts).error());
      plan_.left_behind.emplace_back(errors::PlanLeftAccounts{.cause = accounts.error()});
      return {};
    }
    permissions_ = std::move(accounts->permissions);
    permissions_.push_back({.role = kNacosAdministrators, .resource = "*", .action = "rw"});
    std::erase_if(permissions_, [&](const NacosPermission& each) { return !accounts->members.contains(each.role); });
    for (const NacosPermission& each : permissions_) {
      if (each.resource.find_first_of("()[]{}|?+^$\\") != std::string::npos)
        plan_.left_behind.emplace_back(errors::PlanLeftExpression{.resource = each.resource, .role = each.role});
    }
    for (const auto& [user, hash] : accounts->password_hashes) {
      const std::string name = user_name_here(user, *accounts);
      plan_.users[name].existing = name != user;
    }
    for (const auto& [role, users] : accounts->members) {
      std::set<std::string>& members = plan_.teams[role].members;
      for (const std::string& user : users) {
        if (accounts->password_hashes.contains(user)) members.insert(user_name_here(user, *accounts));
      }
      if (role == kNacosAdministrators) plan_.teams[role].remarks.emplace_back(errors::PlanNacosAdministrators{});
    }
    return {};
  }

  std::set<NacosRight> rights_for(const std::string& group, const std::string& data_id) {
    std::set<NacosRight> rights;
    for (const auto& [id, name] : names_) {
      const std::string resource = fmt::format("{}:{}:config/{}", id, group, data_id);
      std::map<std::string, std::string> actions;  // by role
      for (const NacosPermission& each : permissions_) {
        if (permission_covers(each.resource, resource)) actions[each.role] += each.action;
      }
      for (const auto& [role, action] : actions) {
        if (action.contains('r')) {
          rights.insert({role, id, action.contains('w')});
        } else if (only_writing_.insert(role).second) {
          plan_.left_behind.emplace_back(errors::PlanLeftOnlyWriting{.role = role});
        }
      }
    }
    return rights;
  }

  Result<> list_configs() {
    for (const auto& [id, name] : names_) {
      TRY(const std::vector<NacosName> listed, server_.list(id));
      if (configs_.empty() && !listed.empty()) {
        TRY(is_open_, server_.serves_without_login(listed.front()));
      }
      for (const NacosName& each : listed) {
        if (!check_mapped_name(MappingKind::nacos_group, each.group) ||
            !check_mapped_name(MappingKind::nacos_data_id, each.data_id)) {
          plan_.exclude.push_back(each.source());
          plan_.left_behind.emplace_back(errors::PlanLeftInvalidName{.name = each.source()});
          continue;
        }
        GroupedConfig& config = configs_[each.source()];
        if (config.group.empty())
          config = {.group = each.group, .data_id = each.data_id, .rights = rights_for(each.group, each.data_id)};
        if (config.app_name.empty()) config.app_name = each.app_name;
      }
    }
    return {};
  }

  // The mappings of the cluster stay. A group that is already divided only gets more of them, for its new services.
  void add_mappings() {
    DivisionHints hints{.permissions = permissions_, .shared_application = plan_.shared_application};
    for (const auto& [id, name] : names_)
      hints.profiles.insert(name);
    for (const Mapping& each : here_.all()) {
      if (each.kind == MappingKind::nacos_group) plan_.mappings[each.name].application = each.target;
    }
    std::vector<GroupedConfig> unmapped;
    for (const auto& [source, each] : configs_) {
      if (here_.application_of_nacos(each.group, each.data_id) == each.group) unmapped.push_back(each);
    }
    for (const auto& [name, application] : divide_groups(unmapped, hints))
      plan_.mappings.emplace(name, PlannedMapping{.application = application});
  }

  void add_applications() {
    const NameMappings mappings = mappings_after(plan_, here_);
    std::map<std::string, std::vector<GroupedConfig>> applications;
    for (const auto& [source, each] : configs_)
      applications[mappings.application_of_nacos(each.group, each.data_id)].push_back(each);
    // Clients also ask for dataIds that do not exist and match no pattern.
    for (const auto& [source, each] : configs_) {
      std::vector<GroupedConfig>& rest = applications[mappings.target_of(MappingKind::nacos_group, each.group)];
      if (rest.empty()) rest.push_back({.group = each.group, .rights = rights_for(each.group, kAnyName)});
    }
    const std::set<NacosRight> everywhere = rights_for(kAnyName, kAnyName);
    for (const NacosRight& right : everywhere)
      grant(right, "", true);
    for (const auto& [name, configs] : applications) {
      plan_.applications[name].anonymous_read = is_open_;
      describe(name, configs);
      add_roles(name, configs, everywhere);
    }
  }

  void describe(const std::string& application, const std::vector<GroupedConfig>& configs) {
    constexpr std::size_t kMaxShown = 6;
    std::vector<std::string> shown;
    for (const GroupedConfig& each : configs) {
      if (!each.data_id.empty() && shown.size() <= kMaxShown)
        shown.push_back(shown.size() < kMaxShown ? each.data_id : "…");
    }
    if (!shown.empty()) plan_.applications[application].remarks.emplace_back(shown);
  }

  // If only one role writes just this application, its team owns it.
  void add_roles(const std::string& application, const std::vector<GroupedConfig>& configs,
                 const std::set<NacosRight>& everywhere) {
    std::map<NacosRight, std::size_t> counts;
    for (const GroupedConfig& each : configs) {
      for (const NacosRight& right : each.rights)
        ++counts[right];
    }
    std::set<std::string> partial, writers;
    for (const auto& [right, count] : counts) {
      if (everywhere.contains(right)) continue;
      if (count < configs.size()) {
        partial.insert(right.role);
        continue;
      }
      grant(right, application, std::ranges::any_of(configs, is_encrypted_in_nacos, &GroupedConfig::data_id));
      if (right.writes) writers.insert(right.role);
    }
    if (writers.size() == 1 && application != plan_.shared_application)
      plan_.applications[application].team = *writers.begin();
    if (!partial.empty())
      plan_.left_behind.emplace_back(errors::PlanLeftPartialRole{.names = partial, .application = application});
  }

  void grant(const NacosRight& right, const std::string& application, bool with_secrets) {
    const Scope scope{.environment = names_.at(right.namespace_id), .application = application};
    // A permission for a divided group can need more roles than one team may have.
    const PlannedTeam& first = plan_.teams[right.role];
    const std::string team = free_name(right.role, [&](const std::string& name) {
      const PlannedTeam& each = plan_.teams.emplace(name, PlannedTeam{.members = first.members}).first->second;
      return each.members == first.members && each.roles.size() < kRolesInTeam;
    });
    std::set<Grant>& roles = plan_.teams[team].roles;
    roles.insert({right.writes ? Role::publisher : Role::viewer, scope});
    if (with_secrets) roles.insert({Role::secrets, scope});
  }

  NacosServer server_;
  const NameMappings& here_;
  MovePlan plan_;
  std::map<std::string, std::string> names_;      // of the environments in the plan, by the ID of the namespace
  std::map<std::string, GroupedConfig> configs_;  // by GROUP/dataId
  std::vector<NacosPermission> permissions_;
  std::set<std::string> only_writing_;  // roles
  bool is_open_ = false;
};

}  // namespace

Result<MovePlan> propose_nacos_move(const Options& options, const NameMappings& mappings,
                                    const std::set<std::string>& environments) {
  TRY(NacosServer server, NacosServer::connect(options));
  return NacosProposal(std::move(server), options, mappings).make(environments);
}

}  // namespace cc::importers
