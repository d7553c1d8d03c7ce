#include "documents/import/nacos_import_address.h"

#include <utility>

#include "base/text/text.h"
#include "documents/import/errors.h"

namespace cc {

NacosImportAddress resolve_nacos_import_address(const NameMappings& mappings, const ImportTarget& target,
                                                std::string_view group, std::string_view data_id) {
  const ConfigAddress mapped = mappings.resolve_nacos_address({}, group, data_id);
  ConfigAddress address{.environment = target.environment,
                        .application = target.application.empty() ? mapped.application : target.application,
                        .cluster = target.cluster.empty() ? mapped.cluster : target.cluster,
                        .name = mapped.name};
  std::optional<Error> error;
  if (!validate_external_name(NameMappingKind::nacos_group, group) ||
      !validate_external_name(NameMappingKind::nacos_data_id, data_id)) {
    error = errors::NacosExportNameInvalid{.group = escape_unprintable(group), .data_id = escape_unprintable(data_id)};
  } else if (address.cluster != mapped.cluster) {
    error = errors::NacosExportClusterNotRead{.cluster = address.cluster};
  } else if (address.application != mapped.application) {
    error = errors::NacosExportGroupNotMapped{.group = group, .application = address.application};
  }
  return {.address = std::move(address), .error = std::move(error)};
}

}  // namespace cc
