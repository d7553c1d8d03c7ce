#include "cli/releases/transfer/migration/mapping_migrator.h"

#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/text/table.h"
#include "cli/i18n.h"
#include "cli/terminal.h"
#include "contract/configs/mappings.h"
#include "importers/nacos_client.h"

namespace cc::cli {
namespace {

// The value of the mark is the target.
std::string mapping_mark(const NameMappingEntry& mapping) {
  return fmt::format("mapping/{}/{}", to_string(mapping.kind), mapping.name);
}

}  // namespace

MappingMigrator::MappingMigrator(MigrationContext& context, NameMappings current)
    : context_(context), current_(std::move(current)) {
  std::map<std::string, NameMappingEntry> result;  // by mark
  for (const NameMappingEntry& mapping : current_.list()) {
    const std::string mark = mapping_mark(mapping);
    const bool was_dropped = mapping.kind == NameMappingKind::nacos_group &&
                             !context.plan.mappings.contains(mapping.name) &&
                             context.import_state.get(mark) == mapping.target;
    if (was_dropped && context.options.prune) {
      changes_.push_back({{mapping.kind, mapping.name, ""}, mapping.target});
      continue;
    }
    if (was_dropped)
      context.report.notes[tr("these mappings are no longer in the plan; to delete them: --prune")].insert(
          mapping.name);
    result.emplace(mark, mapping);
  }
  for (const NameMappingEntry& mapping : importers::planned_mappings(context.plan)) {
    const std::string mark = mapping_mark(mapping), last = context.import_state.get(mark);
    const std::string current_target = result.contains(mark) ? result[mark].target : mapping.name;
    if (current_target != mapping.target && !last.empty() && last != current_target && !context.options.force) {
      context.report.record_local_modification(mark);
      continue;
    }
    changes_.push_back({mapping, current_target});
    result[mark] = mapping;
  }
  std::vector<NameMappingEntry> mappings;
  mappings.reserve(result.size());
  for (const auto& [mark, mapping] : result)
    mappings.push_back(mapping);
  planned_ = NameMappings(mappings);
}

Result<> MappingMigrator::check_conflicts(const EnvironmentMigration& environment) const {
  if (context_.plan.kind != importers::SourceKind::nacos || context_.options.force) return {};
  for (const importers::SourceConfig& config : environment.source.configs) {
    ConfigAddress address = environment.target_address(config);
    address.application =
        current_.resolve_nacos_application(importers::nacos_group(config), importers::nacos_data_id(config));
    if (address.application == config.application) continue;
    const std::string address_text = address.to_string();
    const auto imported = environment.migrated_by_address.find(address_text);
    if (imported == environment.migrated_by_address.end() ? environment.target_md5_by_address.contains(address_text)
                                                          : imported->second.modified_locally) {
      return fail(Code::conflict, tr("{} was changed here, and the plan would give its clients the old "
                                     "server's content in {}. Map it to {} in the plan, or add --force",
                                     escape_for_terminal(address_text), escape_for_terminal(config.application),
                                     escape_for_terminal(address.application)));
    }
  }
  return {};
}

Result<> MappingMigrator::apply() {
  ProgressBar progress(tr("mappings"), changes_.size());
  for (const auto& [desired, current_target] : changes_) {
    if (desired.target != current_target) {
      if (Result<> sent = put_mapping(desired); !sent)
        return fail(std::move(sent).error().with_context(escape_for_terminal(desired.name)));
      ++context_.report.non_config_change_count;
    }
    TRYV(context_.import_state.set(mapping_mark(desired), desired.target));
    if (desired.target != current_target) TRYV(context_.import_state.flush());
    progress.advance();
  }
  return {};
}

Result<> MappingMigrator::put_mapping(const NameMappingEntry& mapping) {
  Session& session = context_.session;
  if (mapping.target.empty()) {
    TRYV(session.confirm(tr("delete the mapping {} {}", to_string(mapping.kind), escape_for_terminal(mapping.name))));
    return context_.make_send_callback(contract::kDeleteNameMapping, {mapping.kind, mapping.name})();
  }
  http::ClientRequest dry_run = api_client::make_request(contract::kPutNameMapping, mapping);
  dry_run.target += "?dry_run=true";
  TRY(const http::ClientResponse response, session.call(std::move(dry_run)));
  TRY(const auto result, api_client::parse_response(contract::kPutNameMapping, response));
  if (!result.preview.impacts.empty()) {
    TRYV(session.confirm(tr("map {} to {}, although instances read {}", escape_for_terminal(mapping.name),
                            escape_for_terminal(mapping.target),
                            escape_for_terminal(result.preview.impacts.front().address))));
  }
  return context_.make_send_callback(contract::kPutNameMapping, mapping)();
}

}  // namespace cc::cli
