// Reads configs of Nacos 1 to 3: an export, or a namespace of a running server.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "documents/import/nacos_import_address.h"
#include "importers/errors.h"
#include "importers/nacos_client.h"
#include "importers/source.h"

namespace cc::importers {
namespace {

std::string format_names(const std::set<std::string>& names) {
  return escape_unprintable(fmt::format("{}", fmt::join(names, ", ")), 200);
}

// For a target that is an application: keeps the groups whose clients read it. Without one, there must be only one
// group.
Result<> filter_groups_by_application(const std::string& application, const NameMappings& mappings,
                                      std::vector<SourceConfig>& configs, std::vector<MessageArg>& notes) {
  std::set<std::string> own, others;
  const auto is_own = [&](const SourceConfig& config) {
    return mappings.resolve_nacos_application(nacos_group(config), nacos_data_id(config)) == application;
  };
  for (const SourceConfig& config : configs)
    (is_own(config) ? own : others).emplace(nacos_group(config));
  if (own.empty() && others.size() > 1) {
    return fail(errors::NacosGroupAmbiguous{.groups = format_names(others), .application = application});
  }
  if (own.empty() || others.empty()) return {};
  std::erase_if(configs, [&](const SourceConfig& config) { return !is_own(config); });
  notes.emplace_back(errors::ImportNoteOtherGroups{.groups = format_names(others)});
  return {};
}

void assign_addresses(const NameMappings& mappings, const ImportTarget& target, ImportedConfigs& result) {
  std::map<std::string, Error> problems;  // by their message
  for (SourceConfig& config : result.configs) {
    auto [address, problem] =
        resolve_nacos_import_address(mappings, target, nacos_group(config), nacos_data_id(config));
    if (problem) problems.emplace(problem->message, *problem);
    config.application = std::move(address.application);
    config.cluster = std::move(address.cluster);
    config.name = std::move(address.name);
    fall_back_to_text_if_invalid(config, result.notes);
  }
  for (const auto& [message, problem] : problems)
    result.notes.emplace_back(problem);
}

// A note unless clients with this namespace read the environment. `id` is empty for an export, which does not name it.
std::optional<MessageArg> namespace_mapping_note(const NameMappings& mappings, const std::string& id,
                                                 const std::string& environment) {
  if (mappings.resolve(NameMappingKind::nacos_namespace, id.empty() ? environment : id) != environment) {
    return errors::ImportNoteNamespaceNotMapped{.id = escape_unprintable(id.empty() ? environment : id),
                                                .environment = environment};
  }
  if (!id.empty()) return std::nullopt;
  return errors::ImportNoteExportWithoutNamespace{.environment = environment};
}

Result<std::vector<SourceConfig>> parse_nacos_export(std::vector<ZipEntry> files) {
  ExportManifest manifest;
  const bool has_metadata = try_extract_nacos_metadata(files, manifest);
  // The older export format describes its configs only if one of them has an application name.
  const bool has_only_configs =
      std::ranges::all_of(files, [](const ZipEntry& file) { return std::ranges::count(file.name, '/') == 1; });
  if (!has_metadata && !has_only_configs) {
    return fail(errors::NotNacosExport{});
  }
  std::vector<SourceConfig> out;
  for (ZipEntry& file : files) {
    if (!file.name.contains('/')) continue;
    SourceConfig config{
        .source_name = file.name, .content = std::move(file.content), .format = format_from_extension(file.name)};
    config.is_secret = is_encrypted_in_nacos(nacos_data_id(config));
    if (const ManifestEntry* const listed = manifest.find(file.name)) {
      config.format = listed->format;
      config.declared_type = listed->declared_type;
      config.release = listed->release;
    }
    out.push_back(std::move(config));
  }
  return out;
}

// The selected namespace, by ID or name, also one that was never created; otherwise the only one with configs that is
// mapped to the target, or the only one with configs.
Result<NacosNamespace> select_namespace(NacosClient& server, const SourceOptions& options,
                                        const NameMappings& mappings) {
  const std::string& requested = options.environment.empty() ? options.target.environment : options.environment;
  const std::vector<NacosNamespace>& namespaces = server.namespaces();
  if (const auto same = std::ranges::find(namespaces, requested, &NacosNamespace::id); same != namespaces.end())
    return *same;
  std::vector<std::string> names;
  std::vector<NacosNamespace> non_empty, mapped;
  for (const NacosNamespace& ns : namespaces) {
    if (equals_ignore_case(ns.id, requested) || equals_ignore_case(ns.name, requested)) return ns;
    names.push_back(ns.name);
    if (!ns.has_configs) continue;
    non_empty.push_back(ns);
    if (mappings.resolve(NameMappingKind::nacos_namespace, ns.id) == requested) mapped.push_back(ns);
  }
  // Nacos rejects the request if the name is not a valid ID.
  if (const auto unlisted = server.list_configs(requested); unlisted && !unlisted->empty())
    return NacosNamespace{.id = requested, .name = requested};
  const auto& candidates = mapped.empty() ? non_empty : mapped;
  if (options.environment.empty() && candidates.size() == 1) return candidates.front();
  return fail(
      errors::NacosSourceNamespaceNotFound{.names = escape_unprintable(fmt::format("{}", fmt::join(names, ", ")), 300),
                                           .name = escape_unprintable(requested)});
}

Result<> select_groups(const SourceOptions& options, const NameMappings& mappings, ImportedConfigs& result) {
  std::erase_if(result.configs,
                [&](const SourceConfig& config) { return !options.selects_application(nacos_group(config)); });
  if (options.target.application.empty()) return {};
  return filter_groups_by_application(options.target.application, mappings, result.configs, result.notes);
}

Result<> read_nacos_server(const SourceOptions& options, const NameMappings& mappings, ImportedConfigs& result) {
  TRY(NacosClient server, NacosClient::connect(options));
  TRY(const NacosNamespace chosen, select_namespace(server, options, mappings));
  result.notes.emplace_back(errors::ImportNoteNamespace{.name = escape_unprintable(chosen.name)});
  result.source_environment = chosen.id;
  result.nacos_namespace = server.to_tenant(chosen.id);
  TRY(const std::vector<NacosConfigId> names, server.list_configs(chosen.id));
  for (const NacosConfigId& name : names)
    result.configs.push_back({.source_name = name.qualified_name()});
  TRYV(select_groups(options, mappings, result));
  TRYV(server.fetch_configs(chosen.id, result.configs, [&](const SourceConfig&) { return options.include_history; }));
  std::erase_if(result.configs, [](const SourceConfig& config) { return !config.is_released; });
  return {};
}

}  // namespace

Result<ImportedConfigs> read_nacos_configs(const SourceOptions& options, std::vector<ZipEntry> files) {
  const ImportTarget& target = options.target;
  TRY(const NameMappings mappings, target.load_mappings());
  ImportedConfigs result;
  if (options.url.empty()) {
    TRY(result.configs, parse_nacos_export(std::move(files)));
    TRYV(select_groups(options, mappings, result));
    result.source_environment = options.environment;
    result.nacos_namespace = options.environment.empty() ? target.environment : options.environment;
  } else {
    TRYV(read_nacos_server(options, mappings, result));
  }
  assign_addresses(mappings, target, result);
  if (auto note = namespace_mapping_note(mappings, result.source_environment, target.environment))
    result.notes.push_back(*std::move(note));
  return result;
}

}  // namespace cc::importers
