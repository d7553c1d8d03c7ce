#include "documents/import/nacos_placement.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"

namespace cc {

NacosPlacement place_nacos_config(const NameMappings& mappings, const ImportTarget& target, std::string_view group,
                                  std::string_view data_id) {
  const ConfigKey read = mappings.key_of_nacos({}, group, data_id);
  ConfigKey key{.environment = target.environment,
                .application = target.application.empty() ? read.application : target.application,
                .cluster = target.cluster.empty() ? read.cluster : target.cluster,
                .name = read.name};
  std::string problem;
  if (!check_mapped_name(MappingKind::nacos_group, group) || !check_mapped_name(MappingKind::nacos_data_id, data_id)) {
    problem = fmt::format("no Nacos client can ask for {}/{}: use only letters, digits and _ - . : in names",
                          printable(group), printable(data_id));
  } else if (key.cluster != read.cluster) {
    problem = fmt::format("no Nacos client reads the cluster {}: import into the cluster default", key.cluster);
  } else if (key.application != read.application) {
    problem = fmt::format(
        "no Nacos client finds the configs of the group {0} in the application {1}. Run: config-center mapping set "
        "nacos-group {0} {1}",
        group, key.application);
  }
  return {.key = std::move(key), .problem = std::move(problem)};
}

}  // namespace cc
