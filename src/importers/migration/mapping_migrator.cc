#include "importers/migration/mapping_migrator.h"

#include <utility>

#include "base/text/text.h"
#include "contract/configs/mappings.h"
#include "importers/migration/errors.h"
#include "importers/nacos_client.h"

namespace cc::importers {

// The value of a mapping's mark is its target.
MappingMigrator::MappingMigrator(MigrationContext& context) : context_(context) {
  std::vector<NameMappingEntry> result;  // the last entry for a name wins
  for (const NameMappingEntry& mapping : context.inventory.mappings.list()) {
    const std::string mark = mapping_mark(mapping);
    const bool was_dropped = mapping.kind == NameMappingKind::nacos_group &&
                             !context.plan.mappings.contains(mapping.name) &&
                             context.marks.get(mark) == mapping.target && context.marks.find_others(mark).empty();
    if (was_dropped && context.options.prune) {
      changes_.push_back({{mapping.kind, mapping.name, ""}, mapping.target});
      continue;
    }
    if (was_dropped) context.report.notes.add(errors::MigrationMappingsDropped{}, mapping.name);
    result.push_back(mapping);
  }
  for (const NameMappingEntry& mapping : importers::planned_mappings(context.plan)) {
    const std::string mark = mapping_mark(mapping), last = context.marks.get(mark);
    // check_collisions() has found another migration's mapping to be the same. That of a group gets both marks.
    if (mapping.kind != NameMappingKind::nacos_group && !context.marks.find_foreign_owner(mark).empty()) continue;
    const std::string current_target = context.inventory.mappings.resolve(mapping.kind, mapping.name);
    if (current_target != mapping.target && !last.empty() && last != current_target && !context.options.force) {
      context.record_local_modification(mark);
      continue;
    }
    changes_.push_back({mapping, current_target});
    result.push_back(mapping);
  }
  planned_ = NameMappings(result);
}

Result<> MappingMigrator::check_conflicts(const EnvironmentMigration& environment) const {
  if (context_.plan.kind != SourceKind::nacos || context_.options.force) return {};
  for (const SourceConfig& config : environment.source.configs) {
    ConfigAddress address = environment.target_address(config);
    address.application =
        context_.inventory.mappings.resolve_nacos_application(nacos_group(config), nacos_data_id(config));
    if (address.application == config.application) continue;
    const std::string address_text = address.to_string();
    const auto imported = environment.migrated_by_address.find(address_text);
    if (imported == environment.migrated_by_address.end() ? environment.target_md5_by_address.contains(address_text)
                                                          : imported->second.modified_locally) {
      return fail(errors::MigrationMappingHidesChange{.address = escape_unprintable(address_text),
                                                      .application = escape_unprintable(config.application),
                                                      .current = escape_unprintable(address.application)});
    }
  }
  return {};
}

Result<> MappingMigrator::apply() {
  const auto advance = context_.target.show_progress(errors::MigrationProgressMappings{}, changes_.size());
  for (const auto& [desired, current_target] : changes_) {
    if (desired.target != current_target) {
      if (Result<> sent = put_mapping(desired); !sent)
        return fail(std::move(sent).error().with_context(escape_unprintable(desired.name)));
      ++context_.report.non_config_change_count;
    }
    TRYV(context_.marks.set(mapping_mark(desired), desired.target));
    if (desired.target != current_target) TRYV(context_.marks.flush());
    advance(1);
  }
  return {};
}

Result<> MappingMigrator::put_mapping(const NameMappingEntry& mapping) {
  const Target& target = context_.target;
  if (target.is_dry_run) return {};
  if (mapping.target.empty()) {
    TRYV(target.confirm(
        errors::MigrationDeleteMapping{.kind = to_string(mapping.kind), .name = escape_unprintable(mapping.name)}));
    return context_.make_send_callback(contract::kDeleteNameMapping, {mapping.kind, mapping.name})();
  }
  http::ClientRequest dry_run = api_client::make_request(contract::kPutNameMapping, mapping);
  dry_run.target += "?dry_run=true";
  TRY(const http::ClientResponse response, target.send(std::move(dry_run)));
  TRY(const auto result, api_client::parse_response(contract::kPutNameMapping, response));
  if (!result.preview.impacts.empty()) {
    TRYV(target.confirm(
        errors::MigrationRedirectInstances{.name = escape_unprintable(mapping.name),
                                           .target = escape_unprintable(mapping.target),
                                           .address = escape_unprintable(result.preview.impacts.front().address)}));
  }
  return context_.make_send_callback(contract::kPutNameMapping, mapping)();
}

}  // namespace cc::importers
