#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "importers/migration/errors.h"
#include "importers/migration/group_splitter.h"
#include "importers/migration/planner.h"
#include "importers/nacos_client.h"
#include "model/name_validation.h"

namespace cc::importers {
namespace {

constexpr auto kNacosAdminRole = "ROLE_ADMIN";
constexpr std::size_t kMaxRolesPerTeam = 90;  // leaves room below the limit of 100
constexpr auto kAnyName = "\n";               // only a wildcard matches it

// Nacos makes a regular expression of a permission, with ".*" for each '*'. So `order.*` also covers order-prod.yml.
bool permission_covers(std::string_view permission, std::string_view resource) {
  const auto is_equal = [](char actual, char expected) {
    return actual == expected || (expected == '.' && actual != *kAnyName);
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

class NacosPlanBuilder {
 public:
  NacosPlanBuilder(NacosClient server, const SourceOptions& options, const NameMappings& mappings)
      : server_(std::move(server)),
        existing_mappings_(mappings),
        plan_{.kind = SourceKind::nacos,
              .server_url = options.url,
              .user = options.user,
              .shared_application = options.target.shared_application} {}

  Result<MigrationPlan> build(const std::set<std::string>& environments, const std::set<std::string>& whole_groups) && {
    add_environments(environments);
    TRYV(read_accounts());
    TRYV(list_configs());
    for (auto& [name, environment] : plan_.environments)
      environment.anonymous_read = allows_anonymous_;
    if (allows_anonymous_) plan_.not_migrated.emplace_back(errors::PlanLeftAnonymousWrites{});
    add_mappings(whole_groups);
    add_applications();
    plan_.not_migrated.emplace_back(errors::PlanLeftOfNacos{.count = kMaxHistoryReleases});
    return std::move(plan_);
  }

 private:
  std::vector<NacosNamespace> list_all_namespaces() {
    std::vector<NacosNamespace> namespaces = server_.namespaces();
    const auto names = server_.list_configs("*");
    if (!names) {
      plan_.not_migrated.emplace_back(errors::PlanLeftUnlistedNamespaces{.cause = names.error()});
      return namespaces;
    }
    for (const NacosConfigId& entry : *names) {
      if (std::ranges::find(namespaces, entry.namespace_id, &NacosNamespace::id) == namespaces.end())
        namespaces.push_back({.id = entry.namespace_id, .name = entry.namespace_id});
    }
    return namespaces;
  }

  // Each gets an environment of its own. `public` chooses last, because a new cluster maps it to dev.
  void add_environments(const std::set<std::string>& existing) {
    std::vector<NacosNamespace> namespaces = list_all_namespaces();
    if (const auto it = std::ranges::find(namespaces, kNacosPublicNamespace, &NacosNamespace::id);
        it != namespaces.end())
      std::rotate(it, it + 1, namespaces.end());
    std::set<std::string> taken;
    for (const NacosNamespace& ns : namespaces) {
      const std::string name =
          make_unique_name(validate_new_name(ns.name, "environment") ? ns.name : ns.id,
                           [&](const std::string& candidate) { return !plan_.environments.contains(candidate); });
      const std::string current = existing_mappings_.resolve(NameMappingKind::nacos_namespace, ns.id);
      const std::string target =
          make_unique_name(existing.contains(current) && !taken.contains(current) ? current : name,
                           [&](const std::string& candidate) { return taken.insert(candidate).second; });
      plan_.environments[name] = {.target = target, .description = ns.description, .nacos_namespace = ns.id};
      if (target != current && existing.contains(current))
        plan_.environments[name].comments.emplace_back(errors::PlanMappingChanges{.environment = current});
      environment_names_.emplace(ns.id, name);
    }
  }

  Result<> read_accounts() {
    auto accounts = server_.fetch_accounts();
    if (!accounts) {
      if (accounts.error().code == Code::unavailable) return fail(std::move(accounts).error());
      plan_.not_migrated.emplace_back(errors::PlanLeftAccounts{.cause = accounts.error()});
      return {};
    }
    permissions_ = accounts->permissions;
    permissions_.push_back({.role = kNacosAdminRole, .resource = "*", .action = "rw"});
    std::erase_if(permissions_, [&](const NacosPermission& permission) {
      return !accounts->members_by_role.contains(permission.role);
    });
    for (const NacosPermission& permission : permissions_) {
      if (permission.resource.find_first_of("()[]{}|?+^$\\") != std::string::npos)
        plan_.not_migrated.emplace_back(
            errors::PlanLeftExpression{.resource = permission.resource, .role = permission.role});
    }
    for (const auto& [user, hash] : accounts->password_hashes) {
      const std::string name = accounts->name_here(user);
      plan_.users[name] = {.permissions = accounts->digest_permissions(user), .use_existing = name != user};
    }
    for (const auto& [role, users] : accounts->members_by_role) {
      std::set<std::string>& members = plan_.teams[role].members;
      for (const std::string& user : users) {
        if (accounts->password_hashes.contains(user)) members.insert(accounts->name_here(user));
      }
      if (role == kNacosAdminRole) plan_.teams[role].comments.emplace_back(errors::PlanNacosAdministrators{});
    }
    return {};
  }

  std::set<NacosGrant> compute_grants(const std::string& group, const std::string& data_id) {
    std::set<NacosGrant> grants;
    for (const auto& [id, name] : environment_names_) {
      const std::string resource = fmt::format("{}:{}:config/{}", id, group, data_id);
      std::map<std::string, std::string> actions;  // by role
      for (const NacosPermission& permission : permissions_) {
        if (permission_covers(permission.resource, resource)) actions[permission.role] += permission.action;
      }
      for (const auto& [role, action] : actions) {
        if (action.contains('r')) {
          grants.insert({role, id, action.contains('w')});
        } else if (write_only_roles_.insert(role).second) {
          plan_.not_migrated.emplace_back(errors::PlanLeftOnlyWriting{.role = role});
        }
      }
    }
    return grants;
  }

  Result<> list_configs() {
    for (const auto& [id, name] : environment_names_) {
      TRY(const std::vector<NacosConfigId> listed, server_.list_configs(id));
      if (configs_.empty() && !listed.empty()) {
        TRY(allows_anonymous_, server_.allows_anonymous_read(listed.front()));
      }
      for (const NacosConfigId& entry : listed) {
        if (!validate_external_name(NameMappingKind::nacos_group, entry.group) ||
            !validate_external_name(NameMappingKind::nacos_data_id, entry.data_id)) {
          plan_.exclude.push_back(entry.qualified_name());
          plan_.not_migrated.emplace_back(errors::PlanLeftInvalidName{.name = entry.qualified_name()});
          continue;
        }
        NacosConfigInfo& config = configs_[entry.qualified_name()];
        if (config.group.empty())
          config = {
              .group = entry.group, .data_id = entry.data_id, .grants = compute_grants(entry.group, entry.data_id)};
        if (config.app_name.empty()) config.app_name = entry.app_name;
      }
    }
    return {};
  }

  // Existing mappings are kept. A group that is already split only gains mappings for its new services.
  void add_mappings(const std::set<std::string>& whole_groups) {
    GroupSplitHints hints{.permissions = permissions_, .shared_application = plan_.shared_application};
    for (const auto& [id, name] : environment_names_)
      hints.profiles.insert(name);
    for (const NameMappingEntry& mapping : existing_mappings_.list()) {
      if (mapping.kind == NameMappingKind::nacos_group) plan_.mappings[mapping.name].application = mapping.target;
    }
    std::vector<NacosConfigInfo> unmapped;
    for (const auto& [source, entry] : configs_) {
      if (!whole_groups.contains(entry.group) &&
          existing_mappings_.resolve_nacos_application(entry.group, entry.data_id) == entry.group)
        unmapped.push_back(entry);
    }
    for (const auto& [name, application] : split_groups_into_applications(unmapped, hints))
      plan_.mappings.emplace(name, PlannedMapping{.application = application});
  }

  void add_applications() {
    const NameMappings mappings = merge_planned_mappings(plan_, existing_mappings_);
    std::map<std::string, std::vector<NacosConfigInfo>> applications;
    for (const auto& [source, entry] : configs_)
      applications[mappings.resolve_nacos_application(entry.group, entry.data_id)].push_back(entry);
    // Clients also request dataIds that do not exist and match no pattern.
    for (const auto& [source, entry] : configs_) {
      std::vector<NacosConfigInfo>& rest = applications[mappings.resolve(NameMappingKind::nacos_group, entry.group)];
      if (rest.empty()) rest.push_back({.group = entry.group, .grants = compute_grants(entry.group, kAnyName)});
    }
    const std::set<NacosGrant> global_grants = compute_grants(kAnyName, kAnyName);
    for (const NacosGrant& nacos_grant : global_grants)
      add_grant(nacos_grant, "", true);
    for (const auto& [name, configs] : applications) {
      plan_.applications.try_emplace(name);
      add_description(name, configs);
      add_roles(name, configs, global_grants);
    }
  }

  void add_description(const std::string& application, const std::vector<NacosConfigInfo>& configs) {
    constexpr std::size_t kMaxListed = 6;
    std::vector<std::string> listed;
    for (const NacosConfigInfo& entry : configs) {
      if (!entry.data_id.empty() && listed.size() <= kMaxListed)
        listed.push_back(listed.size() < kMaxListed ? entry.data_id : "…");
    }
    if (!listed.empty()) plan_.applications[application].comments.emplace_back(listed);
  }

  // If only one role writes just this application, its team owns it.
  void add_roles(const std::string& application, const std::vector<NacosConfigInfo>& configs,
                 const std::set<NacosGrant>& global_grants) {
    std::map<NacosGrant, std::size_t> counts;
    for (const NacosConfigInfo& entry : configs) {
      for (const NacosGrant& nacos_grant : entry.grants)
        ++counts[nacos_grant];
    }
    std::set<std::string> partial, writers;
    for (const auto& [nacos_grant, count] : counts) {
      if (global_grants.contains(nacos_grant)) continue;
      if (count < configs.size()) {
        partial.insert(nacos_grant.role);
        continue;
      }
      add_grant(nacos_grant, application,
                std::ranges::any_of(configs, is_encrypted_in_nacos, &NacosConfigInfo::data_id));
      if (nacos_grant.can_write) writers.insert(nacos_grant.role);
    }
    if (writers.size() == 1 && application != plan_.shared_application)
      plan_.applications[application].team = *writers.begin();
    if (!partial.empty())
      plan_.not_migrated.emplace_back(errors::PlanLeftPartialRole{.names = partial, .application = application});
  }

  void add_grant(const NacosGrant& nacos_grant, const std::string& application, bool with_secrets) {
    const AccessScope scope{.environment = environment_names_.at(nacos_grant.namespace_id), .application = application};
    // A permission for a divided group can need more roles than one team may have.
    const PlannedTeam& first = plan_.teams[nacos_grant.role];
    const std::string team = make_unique_name(nacos_grant.role, [&](const std::string& name) {
      const PlannedTeam& entry = plan_.teams.emplace(name, PlannedTeam{.members = first.members}).first->second;
      return entry.members == first.members && entry.roles.size() < kMaxRolesPerTeam;
    });
    std::set<Grant>& roles = plan_.teams[team].roles;
    roles.insert({nacos_grant.can_write ? Role::publisher : Role::viewer, scope});
    if (with_secrets) roles.insert({Role::secrets, scope});
  }

  NacosClient server_;
  const NameMappings& existing_mappings_;
  MigrationPlan plan_;
  std::map<std::string, std::string> environment_names_;  // Keyed by namespace ID.
  std::map<std::string, NacosConfigInfo> configs_;        // by GROUP/dataId
  std::vector<NacosPermission> permissions_;
  std::set<std::string> write_only_roles_;
  bool allows_anonymous_ = false;
};

}  // namespace

Result<MigrationPlan> plan_nacos_migration(const SourceOptions& options, const NameMappings& mappings,
                                           const std::set<std::string>& environments,
                                           const std::set<std::string>& whole_groups) {
  TRY(NacosClient server, NacosClient::connect(options));
  return NacosPlanBuilder(std::move(server), options, mappings).build(environments, whole_groups);
}

}  // namespace cc::importers
