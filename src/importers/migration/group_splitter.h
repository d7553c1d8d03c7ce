// Proposes an application for each config of Nacos. Spring Cloud Alibaba puts all services into DEFAULT_GROUP, and
// here an application is the smallest thing that a role or an access key is for.
#pragma once

#include <compare>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "importers/nacos_client.h"

namespace cc::importers {

// A role of Nacos may read, or also write, in a namespace.
struct NacosGrant {
  std::string role, namespace_id;
  bool can_write = false;
  auto operator<=>(const NacosGrant&) const = default;
};

// A group and a dataId, in all namespaces.
struct NacosConfigInfo {
  std::string group, data_id;
  std::string app_name{};
  std::set<NacosGrant> grants{};
};

struct GroupSplitHints {
  std::vector<NacosPermission> permissions{};
  std::set<std::string> profiles{};  // beside the usual ones, such as dev
  std::string shared_application = "application";
};

// Returns mappings of groups: {"DEFAULT_GROUP/order*": "order"}. The appName decides, then a permission for some
// dataIds, then in DEFAULT_GROUP the name. Configs with different rights never get the same application, no two get the
// same address, and none gets the shared application.
std::map<std::string, std::string> split_groups_into_applications(const std::vector<NacosConfigInfo>& configs,
                                                                  const GroupSplitHints& hints);

}  // namespace cc::importers
