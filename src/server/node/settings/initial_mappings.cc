#include "server/node/settings/initial_mappings.h"

#include <utility>

#include "server/node/logger.h"

namespace cc::node {

std::vector<NameMappingEntry> make_initial_mappings(const Settings& settings) {
  const auto& protocols = settings.protocols;
  std::vector<NameMappingEntry> result;
  for (const auto& [kind, text] : {std::pair(NameMappingKind::nacos_namespace, protocols.nacos_namespaces),
                                   std::pair(NameMappingKind::nacos_group, protocols.nacos_groups),
                                   std::pair(NameMappingKind::nacos_data_id, protocols.nacos_data_ids)}) {
    if (const auto mappings = parse_mappings(kind, text))
      result.insert(result.end(), mappings->begin(), mappings->end());
  }
  return result;
}

void warn_about_ignored_mappings(const Settings& settings, const NameMappings& stored_mappings) {
  const NameMappingEntry default_mapping{.kind = NameMappingKind::nacos_namespace, .name = "public", .target = "dev"};
  for (const NameMappingEntry& mapping : make_initial_mappings(settings)) {
    if (mapping == default_mapping || stored_mappings.resolve(mapping.kind, mapping.name) == mapping.target) continue;
    kLog.warn(
        "a mapping in the settings has no effect, because the cluster exists: remove it, or use config-center app "
        "mapping "
        "set",
        {{"kind", to_string(mapping.kind)}, {"name", mapping.name}, {"target", mapping.target}});
  }
}

}  // namespace cc::node
