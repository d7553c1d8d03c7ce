#include "server/api/nacos/name_mapping.h"

#include "model/name_mappings.h"

namespace cc::api::nacos {

Result<ConfigAddress> resolve_config_id(const service::ServiceContext& services, const ConfigId& config_id) {
  TRYV(validate_external_name(NameMappingKind::nacos_data_id, config_id.data_id));
  TRYV(validate_external_name(NameMappingKind::nacos_group, config_id.group));
  if (!config_id.tenant.empty()) TRYV(validate_external_name(NameMappingKind::nacos_namespace, config_id.tenant));
  ConfigAddress address =
      services.mappings->resolve_nacos_address(config_id.tenant, config_id.group, config_id.data_id);
  TRYV(validate(address));
  return address;
}

}  // namespace cc::api::nacos
