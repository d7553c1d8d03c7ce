// Proposes an application for each config of Nacos. Spring Cloud Alibaba puts all services into DEFAULT_GROUP, and
// here an application is the smallest thing that a role or an access key is for.
#pragma once

#include <compare>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/importers/nacos_server.h"

namespace cc::importers {

// A role of Nacos may read, or also write, in a namespace.
struct NacosRight {
  std::string role, namespace_id;
  bool writes = false;
  auto operator<=>(const NacosRight&) const = default;
};

// A group and a dataId, in all namespaces.
struct GroupedConfig {
  std::string group, data_id;
  std::string app_name{};
  std::set<NacosRight> rights{};
};

struct DivisionHints {
  std::vector<NacosPermission> permissions{};
  std::set<std::string> profiles{};  // beside the usual ones, such as dev
  std::string shared_application = "application";
};

// Returns mappings of groups: {"DEFAULT_GROUP/order*": "order"}. The appName decides, then a permission for some
// dataIds, then in DEFAULT_GROUP the name. Configs with different rights never get the same application, no two get the
// same address, and none gets the shared application.
std::map<std::string, std::string> divide_groups(const std::vector<GroupedConfig>& configs, const DivisionHints& hints);

}  // namespace cc::importers
