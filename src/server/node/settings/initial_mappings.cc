#include "server/node/settings/initial_mappings.h"

#include "server/node/logger.h"

namespace cc::node {

std::vector<NameMappingEntry> make_initial_mappings(const Settings& settings) {
  return parse_mappings(NameMappingKind::nacos_namespace, settings.protocols.nacos_namespaces)
      .value_or(std::vector<NameMappingEntry>());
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
