#include <algorithm>
#include <map>
#include <ranges>
#include <span>
#include <string>
#include <vector>

#include "base/text/text.h"
#include "importers/migration/collisions.h"
#include "importers/migration/context.h"
#include "importers/migration/errors.h"
#include "importers/migration/migration.h"
#include "importers/migration/planner.h"

namespace cc::importers {
namespace {

// Reads each config, so that the plan can name what cannot be migrated.
Result<ProposedPlan::Size> scan_environment(const Target& target, MigrationPlan& plan, const std::string& name,
                                            const SourceOptions& credentials, const NameMappings& mappings) {
  TRY(SourceEnvironment old, fetch_source_environment(plan, name, credentials, mappings));
  std::erase_if(old.configs, [&](const SourceConfig& config) { return is_excluded(plan, config); });
  ProposedPlan::Size size;
  std::map<std::string, std::string> sources;
  const auto advance = target.show_progress(errors::MigrationProgressConfigs{.environment = name}, old.configs.size());
  for (std::size_t first = 0; first < old.configs.size(); first += kMaxConfigsPerBatch) {
    const auto part = std::span(old.configs).subspan(first, std::min(kMaxConfigsPerBatch, old.configs.size() - first));
    std::vector<SourceConfig> batch(part.begin(), part.end());
    TRYV(old.fetch_configs(batch, [](const SourceConfig&) { return false; }));
    for (const SourceConfig& config : batch) {
      const auto add_skipped = [&](const MessageArg& reason) {
        plan.not_migrated.emplace_back(errors::PlanLeftItem{.name = name + " " + config.source_name, .reason = reason});
      };
      size.configs += config.is_released ? 1 : 0;
      size.drafts += config.draft_content ? 1 : 0;
      size.gray_releases += config.gray_releases ? config.gray_releases->size() : 0;
      for (const Error& error : config.unsupported_features)
        add_skipped(error);
      if (const auto problem = find_address_problem(config, plan.environments.at(name).target, sources))
        add_skipped(*problem);
      if (config.is_secret && config.encrypted_data_key.empty() &&
          !old.auth_by_application[config.application].needs_credential)
        add_skipped(errors::PlanLeftAnonymousSecret{});
      if (config.content.size() > SizeLimits{}.max_content_bytes)
        add_skipped(errors::PlanLeftSize{.size = format_byte_size(config.content.size())});
      sources.emplace(config.path(), config.source_name);
    }
    advance(batch.size());
  }
  return size;
}

Result<MigrationPlan> read_plan(const Target& target, Inventory& inventory, const PlanOptions& options) {
  const auto waiting = target.show_progress(errors::MigrationProgressReading{.source = options.source.url}, 0);
  const auto select = [&](const MigrationPlan& plan) {
    inventory.marks.select(options.name.empty() ? choose_migration_name(inventory, plan) : options.name);
  };
  if (options.kind == SourceKind::apollo) {
    TRY(MigrationPlan plan, plan_apollo_migration(options.source, options.config_service_url));
    select(plan);
    return plan;
  }
  // The plan of a Nacos depends on what is its own, and its name only on its address.
  select({.kind = SourceKind::nacos, .server_url = options.source.url, .environments = {{"", {.target = "any"}}}});
  const auto environments = inventory.environments | std::views::keys;
  return plan_nacos_migration(options.source, inventory.mappings, {environments.begin(), environments.end()},
                              list_groups_of_other_migrations(inventory));
}

}  // namespace

Result<ProposedPlan> propose_plan(const Target& target, const PlanOptions& options) {
  TRY(Inventory inventory, Inventory::load(target));
  ProposedPlan proposed;
  MigrationPlan& plan = proposed.plan;
  TRY(plan, read_plan(target, inventory, options));
  plan.name = inventory.marks.migration();
  plan.exclude.insert(plan.exclude.end(), options.exclude.begin(), options.exclude.end());
  resolve_collisions(inventory, plan);
  for (auto& [name, environment] : plan.environments) {
    if (environment.target.empty()) continue;
    ProposedPlan::Size& size = proposed.sizes[name];
    TRY(size, scan_environment(target, plan, name, options.source, merge_planned_mappings(plan, inventory.mappings)));
    size.is_new = !inventory.environments.contains(environment.target);
    environment.comments.emplace_back(errors::PlanEnvironmentSize{
        .configs = size.configs, .drafts = size.drafts, .gray_releases = size.gray_releases});
  }
  return proposed;
}

}  // namespace cc::importers
