#include "documents/import/nacos_placement.h"

#include <utility>

#include "base/text/text.h"
#include "documents/import/errors.h"

namespace cc {

NacosPlacement place_nacos_config(const NameMappings& mappings, const ImportTarget& target, std::string_view group,
                                  std::string_view data_id) {
  const ConfigKey read = mappings.key_of_nacos({}, group, data_id);
  ConfigKey key{.environment = target.environment,
                .application = target.application.empty() ? read.application : target.application,
                .cluster = target.cluster.empty() ? read.cluster : target.cluster,
                .name = read.name};
  std::optional<Error> problem;
  if (!check_mapped_name(MappingKind::nacos_group, group) || !check_mapped_name(MappingKind::nacos_data_id, data_id)) {
    problem = errors::NacosExportNameInvalid{.group = printable(group), .data_id = printable(data_id)};
  } else if (key.cluster != read.cluster) {
    problem = errors::NacosExportClusterNotRead{.cluster = key.cluster};
  } else if (key.application != read.application) {
    problem = errors::NacosExportGroupNotMapped{.group = group, .application = key.application};
  }
  return {.key = std::move(key), .problem = std::move(problem)};
}

}  // namespace cc
