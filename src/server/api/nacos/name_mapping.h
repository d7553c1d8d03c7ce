// Maps the names that clients of Nacos use to configs.
#pragma once

#include <string>

#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"
#include "server/service/instances/instance_record.h"

namespace cc::api::nacos {

// The address as sent by a client. Responses repeat each part unchanged: "" and "public" are the same namespace, but
// clients compare texts.
struct ConfigId {
  std::string tenant;  // the namespace
  std::string group, data_id;
  auto operator<=>(const ConfigId&) const = default;

  service::RequestedScopeNames to_requested_names() const {
    return {.nacos_tenant = tenant, .nacos_group = group, .nacos_data_id = data_id};
  }
};

// Applies the current mappings of an I/O thread (model/name_mappings.h), which may change while a request waits. Fails
// with invalid_argument if a name is missing or has characters that Nacos forbids.
Result<ConfigAddress> resolve_config_id(const service::ServiceContext& services, const ConfigId& config_id);

}  // namespace cc::api::nacos
