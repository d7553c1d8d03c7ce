#include "importers/migration/collisions.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "contract/configs/migration.h"
#include "contract/identity/teams.h"
#include "contract/identity/users.h"
#include "contract/scopes/applications.h"
#include "contract/scopes/environments.h"
#include "importers/migration/errors.h"
#include "model/name_validation.h"

namespace cc::importers {
namespace {

// The address of the server that has the configs of an environment.
std::string address_mark(const MigrationPlan& plan, const PlannedEnvironment& environment) {
  const std::string& url = plan.kind == SourceKind::nacos ? plan.server_url : environment.config_service_url;
  return "address/" + default_migration_name(plan.kind, url);
}

std::string portal_mark(const MigrationPlan& plan) {
  return "portal/" + default_migration_name(plan.kind, plan.server_url);
}

// Its value is the environment's target.
std::string target_mark(const std::string& environment_name) {
  return "target/" + environment_name;
}

std::string team_role_mark_prefix(const std::string& team) {
  return fmt::format("team/{}/role/", team);
}

// Returns the environments of the marks that team_role_mark() has named.
std::set<std::string> list_role_environments(const Marks& marks, const std::string& team) {
  std::set<std::string> environments;
  for (const auto& [role, value] : marks.list_by_prefix(team_role_mark_prefix(team)))
    environments.emplace(split(role, '/').at(1));
  return environments;
}

// Returns true if a user or team has this name, and is not of the selected migration. `kind` is "user" or "team".
// A name stays with its migration after a deletion, because that one would take a new user of that name for its own.
bool is_foreign_principal(const Inventory& inventory, const std::string& kind, const std::string& name) {
  const std::string mark = claim_mark(kind, name);
  const bool exists = kind == "user" ? inventory.users.contains(name) : inventory.teams.contains(name);
  return inventory.marks.get(mark).empty() && (exists || !inventory.marks.find_others(mark).empty());
}

// The configs of other migrations.
auto foreign_configs(const Inventory& inventory) {
  return inventory.migrated_configs | std::views::filter([&](const MigratedConfig& config) {
           const std::string_view migration = migration_name(config.source);
           return !config.deleted && !migration.empty() && migration != inventory.marks.migration();
         });
}

// These return the other migration that has it, or "".
std::string find_scope_owner(const Inventory& inventory, const std::string& mark,
                             std::string_view ConfigAddressParts::* part, const std::string& name) {
  if (!inventory.marks.get(mark).empty()) return "";
  for (const MigratedConfig& config : foreign_configs(inventory)) {
    if (split_config_address(config.address).*part == name) return std::string(migration_name(config.source));
  }
  return inventory.marks.find_foreign_owner(mark);
}

std::string find_environment_owner(const Inventory& inventory, const std::string& name) {
  if (!inventory.environments.contains(name)) return "";
  return find_scope_owner(inventory, "environment/" + name, &ConfigAddressParts::environment, name);
}

std::string find_namespace_owner(const Inventory& inventory, const std::string& id) {
  const std::string mark = mapping_mark({NameMappingKind::nacos_namespace, id, ""});
  if (!inventory.marks.get(mark).empty()) return "";
  const std::string environment = inventory.mappings.resolve(NameMappingKind::nacos_namespace, id);
  for (const MigratedConfig& config : foreign_configs(inventory)) {
    if (migration_source_product(config.source) == "nacos" && migration_source_part(config.source) == id &&
        split_config_address(config.address).environment == environment)
      return std::string(migration_name(config.source));
  }
  return inventory.marks.find_foreign_owner(mark);
}

std::string group_of(const std::string& mapping_name) {
  return mapping_name.substr(0, mapping_name.find('/'));
}

// The mappings of groups are for all environments. Returns a config of another Nacos that the clients of `group` would
// no longer find.
const MigratedConfig* find_displaced_config(const Inventory& inventory, const NameMappings& planned,
                                            const std::string& group) {
  for (const MigratedConfig& config : foreign_configs(inventory)) {
    const ConfigAddressParts parts = split_config_address(config.address);
    if (migration_source_product(config.source) == "nacos" &&
        inventory.mappings.resolve_nacos_application(group, parts.name) == parts.application &&
        planned.resolve_nacos_application(group, parts.name) != parts.application)
      return &config;
  }
  return nullptr;
}

std::set<std::string> list_mapped_groups(const MigrationPlan& plan) {
  std::set<std::string> groups;
  for (const std::string& name : plan.mappings | std::views::keys)
    groups.insert(group_of(name));
  return groups;
}

void add_collision(MigrationPlan& plan, PlanComments& comments, const MessageArg& message) {
  comments.push_back(message);
  plan.collisions.push_back(message);
}

void resolve_environment(const Inventory& inventory, MigrationPlan& plan, const std::string& name) {
  PlannedEnvironment& environment = plan.environments.at(name);
  const bool is_nacos = plan.kind == SourceKind::nacos;
  const auto is_unused = [&](const std::string& candidate) {
    return std::ranges::none_of(plan.environments | std::views::values, [&](const PlannedEnvironment& other) {
      return &other != &environment && (other.target == candidate || other.client_namespace() == candidate);
    });
  };
  const std::string earlier = inventory.marks.get(target_mark(name));
  const std::string owner = find_environment_owner(inventory, environment.target);
  if (inventory.environments.contains(earlier) && is_unused(earlier)) {
    environment.target = earlier;
  } else if (!owner.empty()) {
    environment.comments.clear();
    add_collision(plan, environment.comments,
                  errors::PlanEnvironmentTaken{.name = environment.target, .migration = owner});
    const std::string& base = is_nacos && validate_new_name(name, "environment") ? name : environment.target;
    environment.target = make_unique_name(base, [&](const std::string& candidate) {
      return !inventory.environments.contains(candidate) && is_unused(candidate) &&
             find_namespace_owner(inventory, candidate).empty();
    });
  }
  if (const std::string other = is_nacos ? find_namespace_owner(inventory, environment.nacos_namespace) : "";
      !other.empty()) {
    environment.new_nacos_namespace = environment.target;
    add_collision(plan, environment.comments,
                  errors::PlanNamespaceTaken{
                      .id = environment.nacos_namespace, .migration = other, .new_id = environment.target});
  }
}

// Several plans of one Apollo have the same users. Without a portal, that is only known of an application's owner.
bool is_same_person(const Inventory& inventory, const MigrationPlan& plan, const std::string& user) {
  const std::vector<std::string> creators = inventory.marks.find_others(claim_mark("user", user));
  if (plan.kind != SourceKind::apollo || creators.empty() || !inventory.users.contains(user)) return false;
  if (!plan.server_url.empty())
    return std::ranges::count(inventory.marks.find_others(portal_mark(plan)), creators.front()) != 0;
  return std::ranges::any_of(plan.applications, [&](const auto& entry) {
    const auto application = inventory.applications.find(entry.first);
    if (application == inventory.applications.end() || application->second.team.empty() || entry.second.team.empty())
      return false;
    return plan.teams.at(entry.second.team).admins.contains(user) &&
           std::ranges::count(inventory.teams.at(application->second.team).members, TeamMember{user, true}) != 0;
  });
}

template <class Planned>
void resolve_principals(const Inventory& inventory, const std::string& kind, std::map<std::string, Planned>& planned,
                        MigrationPlan& plan) {
  for (auto& [name, entry] : planned) {
    if (entry.use_existing || !is_taken(inventory, plan, name, entry)) continue;
    entry.new_name = make_unique_name(name, [&](const std::string& candidate) {
      return !is_taken(inventory, plan, candidate, entry) && !planned.contains(candidate);
    });
    add_collision(plan, entry.comments,
                  kind == "user" ? MessageArg(errors::PlanUserTaken{.name = name, .new_name = entry.new_name})
                                 : errors::PlanTeamTaken{.name = name, .new_name = entry.new_name});
  }
}

// Only the clients of Nacos can be led to another application.
void rename_application(MigrationPlan& plan, const std::string& name, const std::string& new_name) {
  auto entry = plan.applications.extract(name);
  entry.key() = new_name;
  plan.applications.insert(std::move(entry));
  plan.mappings.try_emplace(name, PlannedMapping{.application = name});
  for (PlannedMapping& mapping : plan.mappings | std::views::values) {
    if (mapping.application == name) mapping.application = new_name;
  }
  for (PlannedTeam& team : plan.teams | std::views::values) {
    for (Grant grant : std::exchange(team.roles, {})) {
      if (grant.scope.application == name) grant.scope.application = new_name;
      team.roles.insert(std::move(grant));
    }
  }
}

// `renamed` is the result of apply_new_names() for the plan.
void resolve_application(const Inventory& inventory, const MigrationPlan& renamed, MigrationPlan& plan,
                         const std::string& name) {
  const auto existing = inventory.applications.find(name);
  if (existing == inventory.applications.end()) return;
  PlannedApplication& planned = plan.applications.at(name);
  const std::string owner = find_application_owner(inventory, name);
  const std::string& team = existing->second.team;
  const auto is_read_by_other_nacos = [&](const MigratedConfig& config) {
    return migration_source_product(config.source) == "nacos" &&
           split_config_address(config.address).application == name;
  };
  if (owner.empty()) {
    planned.comments.emplace_back(errors::PlanApplicationExists{});
  } else if (!would_gain_rights(inventory, team, renamed, renamed.applications.at(name).team)) {
    planned.comments.emplace_back(errors::PlanApplicationShared{.migration = owner});
  } else if (plan.kind == SourceKind::nacos && name != plan.shared_application &&
             std::ranges::none_of(foreign_configs(inventory), is_read_by_other_nacos)) {
    add_collision(plan, planned.comments, errors::PlanApplicationRenamed{.name = name, .team = team});
    rename_application(plan, name, make_unique_name(name, [&](const std::string& candidate) {
                         return !inventory.applications.contains(candidate) && !plan.applications.contains(candidate);
                       }));
  } else {
    add_collision(plan, planned.comments,
                  errors::PlanLeftItem{.name = name, .reason = errors::MigrationApplicationOfOtherTeam{.team = team}});
  }
}

Result<> refuse_if_open(const Environment& environment) {
  if (environment.anonymous_read) return fail(errors::MigrationEnvironmentOpen{.environment = environment.name});
  return {};
}

}  // namespace

Result<Inventory> Inventory::load(const Target& target) {
  Inventory inventory{.marks = Marks(target)};
  TRYV(inventory.marks.load());
  TRY(const auto environments, target.list_all(contract::kListEnvironments));
  for (const Environment& environment : environments) {
    inventory.environments.emplace(environment.name, environment);
    TRY(const auto configs, target.list_all(contract::kListMigratedConfigs, {environment.name}));
    inventory.migrated_configs.insert(inventory.migrated_configs.end(), configs.begin(), configs.end());
  }
  TRY(const auto applications, target.list_all(contract::kListApplications));
  for (const Application& application : applications)
    inventory.applications.emplace(application.name, application);
  TRY(const auto teams, target.list_all(contract::kListTeams));
  for (const Team& team : teams)
    inventory.teams.emplace(team.name, team);
  TRY(const auto users, target.list_all(contract::kListUsers));
  for (const auto& user : users)
    inventory.users.insert(user.name);
  TRY(inventory.mappings, target.fetch_mappings());
  return inventory;
}

bool is_taken(const Inventory& inventory, const MigrationPlan&, const std::string& name, const PlannedUser&) {
  return is_foreign_principal(inventory, "user", name);
}

bool is_taken(const Inventory& inventory, const MigrationPlan& plan, const std::string& name, const PlannedTeam& team) {
  if (is_foreign_principal(inventory, "team", name)) return true;
  std::set<std::string> members;
  for (const std::set<std::string>& users : {team.admins, team.members}) {
    for (const std::string& user : users)
      members.insert(plan.users.at(user).new_name.empty() ? user : plan.users.at(user).new_name);
  }
  const auto earlier_members = inventory.marks.list_by_prefix(team_member_mark(name, ""));
  return !std::ranges::equal(members, earlier_members | std::views::keys) &&
         std::ranges::any_of(list_role_environments(inventory.marks, name), [&](const std::string& environment) {
           return std::ranges::count(plan.environments | std::views::values, environment,
                                     &PlannedEnvironment::target) == 0;
         });
}

std::string find_application_owner(const Inventory& inventory, const std::string& name) {
  return find_scope_owner(inventory, "application/" + name, &ConfigAddressParts::application, name);
}

std::string claim_mark(const std::string& kind, const std::string& name) {
  return fmt::format("claim/{}/{}", kind, name);
}

std::string team_member_mark(const std::string& team, const std::string& user) {
  return fmt::format("team/{}/member/{}", team, user);
}

std::string team_role_mark(const std::string& team, const Grant& grant) {
  const AccessScope& scope = grant.scope;
  return fmt::format("{}{}/{}/{}", team_role_mark_prefix(team), to_string(grant.role), scope.environment,
                     scope.team.empty() ? scope.application : "team/" + scope.team);
}

std::string mapping_mark(const NameMappingEntry& mapping) {
  return fmt::format("mapping/{}/{}", to_string(mapping.kind), mapping.name);
}

std::string choose_migration_name(const Inventory& inventory, const MigrationPlan& plan) {
  // The environments of one portal can have different tokens, and so different plans.
  std::string url = plan.server_url;
  for (const auto& [name, environment] : plan.environments) {
    if (environment.target.empty()) continue;
    if (const auto earlier = inventory.marks.find_others(address_mark(plan, environment)); !earlier.empty())
      return earlier.front();
    if (plan.kind == SourceKind::apollo) url += url.empty() ? environment.config_service_url : '-' + name;
  }
  return default_migration_name(plan.kind, url);
}

void resolve_collisions(const Inventory& inventory, MigrationPlan& plan) {
  for (const auto& [name, environment] : plan.environments) {
    if (!environment.target.empty()) resolve_environment(inventory, plan, name);
  }
  for (auto& [name, user] : plan.users) {
    if (!is_foreign_principal(inventory, "user", name) || !is_same_person(inventory, plan, name)) continue;
    user.use_existing = true;
    if (plan.server_url.empty()) {
      add_collision(plan, user.comments, errors::PlanUserAssumedSame{.name = name});
    } else {
      user.comments.emplace_back(errors::PlanSameUser{});
    }
  }
  resolve_principals(inventory, "user", plan.users, plan);
  resolve_principals(inventory, "team", plan.teams, plan);
  const MigrationPlan renamed = apply_new_names(plan);
  for (const std::string& name : renamed.applications | std::views::keys)
    resolve_application(inventory, renamed, plan, name);
}

std::set<std::string> list_groups_of_other_migrations(const Inventory& inventory) {
  std::set<std::string> groups;
  for (const MigratedConfig& config : foreign_configs(inventory)) {
    const ConfigAddressParts parts = split_config_address(config.address);
    if (migration_source_product(config.source) == "nacos" &&
        inventory.mappings.resolve_nacos_application(parts.application, parts.name) == parts.application)
      groups.emplace(parts.application);
  }
  return groups;
}

Result<> check_collisions(const Inventory& inventory, const MigrationPlan& plan, bool is_same_server) {
  const Marks& marks = inventory.marks;
  const auto is_known = [&](const PlannedEnvironment& environment) {
    return !marks.get(address_mark(plan, environment)).empty();
  };
  if (!is_same_server && !marks.list_by_prefix("address/").empty() &&
      std::ranges::none_of(plan.environments | std::views::values, is_known))
    return fail(errors::MigrationFromOtherAddress{.name = plan.name});
  for (const PlannedEnvironment& environment : plan.environments | std::views::values) {
    if (environment.target.empty()) continue;
    if (const std::string owner = find_environment_owner(inventory, environment.target);
        !owner.empty() && !environment.use_existing)
      return fail(errors::MigrationEnvironmentTaken{.name = environment.target, .migration = owner});
  }
  for (const NameMappingEntry& mapping : planned_mappings(plan)) {
    const std::string owner = mapping.kind == NameMappingKind::nacos_namespace
                                  ? find_namespace_owner(inventory, mapping.name)
                                  : marks.find_foreign_owner(mapping_mark(mapping));
    if (!owner.empty() && inventory.mappings.resolve(mapping.kind, mapping.name) != mapping.target)
      return fail(errors::MigrationMappingTaken{.name = mapping.name, .migration = owner});
  }
  const NameMappings planned = merge_planned_mappings(plan, inventory.mappings);
  for (const std::string& group : list_mapped_groups(plan)) {
    if (const MigratedConfig* const config = find_displaced_config(inventory, planned, group))
      return fail(errors::MigrationDisplacesConfig{
          .group = group, .address = config->address, .migration = migration_name(config->source)});
  }
  return {};
}

Result<> check_not_open(const Inventory& inventory, const std::string& environment) {
  const auto existing = inventory.environments.find(environment);
  if (existing == inventory.environments.end() || !inventory.marks.get("environment/" + environment).empty()) return {};
  return refuse_if_open(existing->second);
}

Result<> check_not_open(const Target& target, const std::string& environment) {
  const auto existing = target.call(contract::kReadEnvironment, {environment});
  return existing ? refuse_if_open(*existing) : Result<>();
}

Result<> claim_sources(Marks& marks, const MigrationPlan& plan) {
  for (const auto& [name, environment] : plan.environments) {
    if (environment.target.empty()) continue;
    TRYV(marks.set(address_mark(plan, environment), "yes"));
    TRYV(marks.set(target_mark(name), environment.target));
  }
  return plan.kind == SourceKind::apollo && !plan.server_url.empty() ? marks.set(portal_mark(plan), "yes") : Result<>();
}

bool would_gain_rights(const Inventory& inventory, const std::string& owning_team, const MigrationPlan& plan,
                       const std::string& planned_team) {
  if (owning_team.empty() || !inventory.teams.contains(owning_team)) return false;
  if (owning_team == planned_team)
    return !plan.teams.at(planned_team).use_existing && is_foreign_principal(inventory, "team", owning_team);
  const Team& team = inventory.teams.at(owning_team);
  const auto is_new_admin = [&](const TeamMember& member) {
    return member.is_admin && (planned_team.empty() || !plan.teams.at(planned_team).admins.contains(member.name) ||
                               !plan.users.at(member.name).use_existing);
  };
  const auto reaches_plan = [&](const Grant& grant) {
    return grant.scope.team == owning_team &&
           (grant.scope.environment.empty() ||
            std::ranges::count(plan.environments | std::views::values, grant.scope.environment,
                               &PlannedEnvironment::target) != 0);
  };
  return std::ranges::any_of(team.members, is_new_admin) || std::ranges::any_of(team.groups, &TeamMember::is_admin) ||
         std::ranges::any_of(inventory.teams | std::views::values,
                             [&](const Team& other) { return std::ranges::any_of(other.grants, reaches_plan); });
}

}  // namespace cc::importers
