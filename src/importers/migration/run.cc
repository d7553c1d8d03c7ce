#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <utility>

#include "contract/configs/configs.h"
#include "contract/scopes/environments.h"
#include "importers/migration/collisions.h"
#include "importers/migration/context.h"
#include "importers/migration/errors.h"
#include "importers/migration/mapping_migrator.h"
#include "importers/migration/migrate_access.h"
#include "importers/migration/migrate_configs.h"
#include "importers/migration/migration.h"

namespace cc::importers {
namespace {

// Checked up front, so that the migration does not fail halfway.
Result<> check_target_rules(const MigrationContext& context) {
  if (context.target.is_emergency) return {};
  TRY(const auto targets, context.target.list_all(contract::kListEnvironments));
  for (const contract::EnvironmentResponse& target : targets) {
    for (const auto& [name, planned] : context.plan.environments) {
      if (planned.target != target.name || (target.approvals == 0 && !target.frozen_until)) continue;
      return fail(errors::MigrationNeedsEmergency{.environment = target.name});
    }
  }
  return {};
}

void select_configs(MigrationContext& context, EnvironmentMigration& environment) {
  const MigrationPlan& plan = context.plan;
  std::map<std::string, std::string> sources;
  const auto find_problem = [&](const SourceConfig& config) -> std::optional<MessageArg> {
    if (plan.kind == SourceKind::apollo && config.source_name.starts_with(plan.shared_application + "+"))
      return errors::MigrationSharedName{};
    if (plan.applications.contains(config.application)) return find_address_problem(config, environment.name, sources);
    return errors::MigrationApplicationNotPlanned{.application = config.application};
  };
  std::erase_if(environment.source.configs, [&](const SourceConfig& config) {
    const std::string address = environment.target_address(config).to_string();
    environment.source_addresses.insert(address);
    if (is_excluded(plan, config)) return true;
    const std::optional<MessageArg> problem = find_problem(config);
    sources.emplace(config.path(), config.source_name);
    if (problem) {
      context.report.problems.add(*problem, config.source_name);
    } else {
      context.report.configs.push_back({config.source_name, address});
    }
    return problem.has_value();
  });
}

// Reads both sides of an environment of the plan.
Result<EnvironmentMigration> read_environment(MigrationContext& context, const std::string& name,
                                              const NameMappings& mappings) {
  const auto waiting = context.target.show_progress(errors::MigrationProgressReading{.source = name}, 0);
  const PlannedEnvironment& planned = context.plan.environments.at(name);
  EnvironmentMigration environment{
      .name = planned.target, .source_id = make_source_id(context.plan, name), .planned = planned};
  TRY(environment.source, fetch_source_environment(context.plan, name, context.options.credentials, mappings));
  select_configs(context, environment);
  if (!context.inventory.environments.contains(environment.name)) return environment;
  TRY(const auto configs, context.target.list_all(contract::kListConfigs, {{environment.name}}));
  for (const contract::ConfigInfo& config : configs) {
    environment.target_md5_by_address.emplace(config.address, config.md5);
    environment.target_time_by_address.emplace(config.address, config.time);
  }
  for (const MigratedConfig& config : context.inventory.migrated_configs) {
    if (config.address.starts_with(environment.name + '/'))
      environment.migrated_by_address.emplace(config.address, config);
  }
  return environment;
}

Result<> create_environment(MigrationContext& context, const EnvironmentMigration& environment) {
  const contract::PutEnvironmentRequest created{
      .values = {.name = environment.name, .description = environment.planned.description}};
  TRY(const bool exists, context.ensure_exists("environment/" + environment.name,
                                               context.inventory.environments.contains(environment.name),
                                               context.make_create_callback(contract::kPutEnvironment, created)));
  if (exists) return {};
  return fail(errors::MigrationEnvironmentMissing{.environment = environment.name});
}

// Access to an application is restricted before its configs are imported.
Result<> take_steps(MigrationContext& context, MappingMigrator& mappings, EnvironmentMigrations& environments,
                    const PasswordHashes& password_hashes) {
  for (const EnvironmentMigration& environment : environments | std::views::values)
    TRYV(create_environment(context, environment));
  TRYV(migrate_ownership(context, password_hashes, environments));
  TRYV(mappings.apply());
  for (EnvironmentMigration& environment : environments | std::views::values) {
    TRYV(migrate_client_access(context, environment));
    TRYV(migrate_configs(context, environment));
  }
  return {};
}

}  // namespace

Result<> run_plan(const Target& target, const MigrationPlan& plan, const RunOptions& options, MigrationReport& report) {
  TRY(Inventory inventory, Inventory::load(target));
  inventory.marks.select(plan.name);
  MigrationContext context{
      .target = target, .options = options, .plan = plan, .inventory = inventory, .report = report};
  TRYV(check_target_rules(context));
  TRYV(check_collisions(inventory, plan, options.is_same_server));
  MappingMigrator mappings(context);
  EnvironmentMigrations environments;
  for (const auto& [name, planned] : plan.environments) {
    if (planned.target.empty()) continue;
    TRY(EnvironmentMigration environment, read_environment(context, name, mappings.planned_mappings()));
    if (environment.source.needs_credential) TRYV(check_not_open(inventory, environment.name));
    TRYV(mappings.check_conflicts(environment));
    environments.emplace(planned.target, std::move(environment));
  }
  TRY(const PasswordHashes password_hashes, read_accounts(context));

  TRYV(claim_sources(inventory.marks, plan));
  Result<> changed = take_steps(context, mappings, environments, password_hashes);
  Result<> stored = inventory.marks.flush();
  if (changed && stored) return {};
  Error error = std::move(changed ? stored : changed).error();
  return fail(target.is_dry_run ? std::move(error) : std::move(error).with_advice(errors::MigrationResumeAdvice{}));
}

}  // namespace cc::importers
