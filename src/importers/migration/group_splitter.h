// Proposes an application for each Nacos config. Spring Cloud Alibaba puts all services in DEFAULT_GROUP, which must be
// split because an application is our smallest scope for roles and access keys.
#pragma once

#include <compare>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "importers/nacos_client.h"

namespace cc::importers {

// A Nacos role's permission to read, and optionally write, a config in one namespace.
struct NacosGrant {
  std::string role, namespace_id;
  bool can_write = false;
  auto operator<=>(const NacosGrant&) const = default;
};

// Describes a (group, dataId) pair across all namespaces.
struct NacosConfigInfo {
  std::string group, data_id;
  std::string app_name{};
  std::set<NacosGrant> grants{};
};

struct GroupSplitHints {
  std::vector<NacosPermission> permissions{};
  std::set<std::string> profiles{};  // In addition to common profiles such as dev.
  std::string shared_application = "application";
};

// Returns group mappings such as {"DEFAULT_GROUP/order*": "order"}. The application is inferred from the appName, else
// from a permission with a dataId pattern, else (in DEFAULT_GROUP only) from the dataId. Configs with different grants
// never share an application, no two share an address, and none is assigned to the shared application.
std::map<std::string, std::string> split_groups_into_applications(const std::vector<NacosConfigInfo>& configs,
                                                                  const GroupSplitHints& hints);

}  // namespace cc::importers
