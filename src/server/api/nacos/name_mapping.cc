#include "server/api/nacos/name_mapping.h"

#include "model/name_mappings.h"

namespace cc::api::nacos {

Result<ConfigKey> NameMapping::key_of(const Address& address) const {
  TRYV(check_mapped_name(MappingKind::nacos_data_id, address.data_id));
  TRYV(check_mapped_name(MappingKind::nacos_group, address.group));
  if (!address.tenant.empty()) TRYV(check_mapped_name(MappingKind::nacos_namespace, address.tenant));
  ConfigKey key = context_.mappings->key_of_nacos(address.tenant, address.group, address.data_id);
  TRYV(check(key));
  return key;
}

}  // namespace cc::api::nacos
