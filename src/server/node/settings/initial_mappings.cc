#include "server/node/settings/initial_mappings.h"

#include <utility>

#include "server/node/logger.h"

namespace cc::node {

std::vector<Mapping> initial_mappings(const Settings& settings) {
  const auto& protocols = settings.protocols;
  std::vector<Mapping> all;
  for (const auto& [kind, text] : {std::pair(MappingKind::nacos_namespace, protocols.nacos_namespaces),
                                   std::pair(MappingKind::nacos_group, protocols.nacos_groups),
                                   std::pair(MappingKind::nacos_data_id, protocols.nacos_data_ids)}) {
    if (const auto mappings = parse_mappings(kind, text)) all.insert(all.end(), mappings->begin(), mappings->end());
  }
  return all;
}

void warn_of_ignored_mappings(const Settings& settings, const NameMappings& of_cluster) {
  const Mapping usual{.kind = MappingKind::nacos_namespace, .name = "public", .target = "dev"};
  for (const Mapping& each : initial_mappings(settings)) {
    if (each == usual || of_cluster.target_of(each.kind, each.name) == each.target) continue;
    kLog.warn(
        "a mapping in the settings has no effect, because the cluster exists: remove it, or use config-center app "
        "mapping "
        "set",
        {{"kind", to_string(each.kind)}, {"name", each.name}, {"target", each.target}});
  }
}

}  // namespace cc::node
