// Reads configs of Nacos 1 to 3: an export, or a namespace of a running server.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "client/importers/errors.h"
#include "client/importers/nacos_server.h"
#include "client/importers/source.h"
#include "documents/import/nacos_placement.h"

namespace cc::importers {
namespace {

std::string names_text(const std::set<std::string>& names) {
  return printable(fmt::format("{}", fmt::join(names, ", ")), 200);
}

// For a target that is an application: keeps the groups whose clients read it. Without one, there must be only one
// group.
Result<> keep_groups_of(const std::string& application, const NameMappings& mappings, std::vector<Config>& configs,
                        std::vector<ErrorValue>& notes) {
  std::set<std::string> own, others;
  const auto is_own = [&](const Config& each) {
    return mappings.application_of_nacos(group_of(each), data_id_of(each)) == application;
  };
  for (const Config& each : configs)
    (is_own(each) ? own : others).emplace(group_of(each));
  if (own.empty() && others.size() > 1) {
    return fail(errors::NacosGroupAmbiguous{.groups = names_text(others), .application = application});
  }
  if (own.empty() || others.empty()) return {};
  std::erase_if(configs, [&](const Config& each) { return !is_own(each); });
  notes.emplace_back(errors::ImportNoteOtherGroups{.groups = names_text(others)});
  return {};
}

void place_configs(const NameMappings& mappings, const ImportTarget& target, ImportedConfigs& found) {
  std::map<std::string, Error> problems;  // by their message
  for (Config& each : found.configs) {
    auto [key, problem] = place_nacos_config(mappings, target, group_of(each), data_id_of(each));
    if (problem) problems.emplace(problem->message, *problem);
    each.application = std::move(key.application);
    each.cluster = std::move(key.cluster);
    each.name = std::move(key.name);
    use_text_if_invalid(each, found.notes);
  }
  for (const auto& [message, problem] : problems)
    found.notes.emplace_back(problem);
}

// A note unless clients with this namespace read the environment. `id` is empty for an export, which does not name it.
std::optional<ErrorValue> note_on_namespace(const NameMappings& mappings, const std::string& id,
                                            const std::string& environment) {
  if (mappings.target_of(MappingKind::nacos_namespace, id.empty() ? environment : id) != environment) {
    return errors::ImportNoteNamespaceNotMapped{.id = printable(id.empty() ? environment : id),
                                                .environment = environment};
  }
  if (!id.empty()) return std::nullopt;
  return errors::ImportNoteExportWithoutNamespace{.environment = environment};
}

Result<std::vector<Config>> configs_of_export(std::vector<ZipEntry> files) {
  ExportManifest listing;
  const bool has_metadata = extract_nacos_metadata(files, listing);
  // The older export format describes its configs only if one of them has an application name.
  const bool are_configs_alone =
      std::ranges::all_of(files, [](const ZipEntry& each) { return std::ranges::count(each.name, '/') == 1; });
  if (!has_metadata && !are_configs_alone) {
    return fail(errors::NotNacosExport{});
  }
  std::vector<Config> out;
  for (ZipEntry& file : files) {
    if (!file.name.contains('/')) continue;
    Config config{.source = file.name, .content = std::move(file.content), .format = format_of_name(file.name)};
    config.secret = is_encrypted_in_nacos(data_id_of(config));
    if (const ManifestEntry* const listed = listing.find(file.name)) {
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
Result<NacosNamespace> choose_namespace(NacosServer& server, const Options& options, const NameMappings& mappings) {
  const std::string& wanted = options.environment.empty() ? options.target.environment : options.environment;
  const std::vector<NacosNamespace>& all = server.namespaces();
  if (const auto same = std::ranges::find(all, wanted, &NacosNamespace::id); same != all.end()) return *same;
  std::vector<std::string> names;
  std::vector<NacosNamespace> filled, mapped;
  for (const NacosNamespace& each : all) {
    if (equal_ignoring_case(each.id, wanted) || equal_ignoring_case(each.name, wanted)) return each;
    names.push_back(each.name);
    if (!each.has_configs) continue;
    filled.push_back(each);
    if (mappings.target_of(MappingKind::nacos_namespace, each.id) == wanted) mapped.push_back(each);
  }
  // Nacos refuses the request if the name is no valid ID.
  if (const auto unlisted = server.list(wanted); unlisted && !unlisted->empty())
    return NacosNamespace{.id = wanted, .name = wanted};
  const auto& candidates = mapped.empty() ? filled : mapped;
  if (options.environment.empty() && candidates.size() == 1) return candidates.front();
  return fail(errors::NacosSourceNamespaceNotFound{.names = printable(fmt::format("{}", fmt::join(names, ", ")), 300),
                                                   .name = printable(wanted)});
}

Result<> select_groups(const Options& options, const NameMappings& mappings, ImportedConfigs& found) {
  std::erase_if(found.configs, [&](const Config& each) {
    return !options.applications.empty() &&
           std::ranges::find(options.applications, group_of(each)) == options.applications.end();
  });
  if (options.target.application.empty()) return {};
  return keep_groups_of(options.target.application, mappings, found.configs, found.notes);
}

Result<> read_running_nacos(const Options& options, const NameMappings& mappings, ImportedConfigs& found) {
  TRY(NacosServer server, NacosServer::connect(options));
  TRY(const NacosNamespace chosen, choose_namespace(server, options, mappings));
  found.notes.emplace_back(errors::ImportNoteNamespace{.name = printable(chosen.name)});
  found.part = chosen.id;
  found.nacos_namespace = server.tenant_of(chosen.id);
  TRY(const std::vector<NacosName> names, server.list(chosen.id));
  for (const NacosName& each : names)
    found.configs.push_back({.source = each.source()});
  TRYV(select_groups(options, mappings, found));
  TRYV(server.read(chosen.id, found.configs, [&](const Config&) { return options.with_history; }));
  std::erase_if(found.configs, [](const Config& each) { return !each.is_released; });
  return {};
}

}  // namespace

Result<ImportedConfigs> read_nacos(const Options& options, std::vector<ZipEntry> files) {
  const ImportTarget& target = options.target;
  TRY(const NameMappings mappings, target.mappings());
  ImportedConfigs found;
  if (options.url.empty()) {
    TRY(found.configs, configs_of_export(std::move(files)));
    TRYV(select_groups(options, mappings, found));
    found.part = options.environment;
    found.nacos_namespace = options.environment.empty() ? target.environment : options.environment;
  } else {
    TRYV(read_running_nacos(options, mappings, found));
  }
  place_configs(mappings, target, found);
  if (auto note = note_on_namespace(mappings, found.part, target.environment)) found.notes.push_back(*std::move(note));
  return found;
}

}  // namespace cc::importers
