// Finds the config that an application gets: that of its cluster, otherwise that of the cluster `default`.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model/changes/overlay.h"
#include "model/types.h"
#include "store/view/config_view.h"

namespace cc::service {

inline constexpr std::string_view kDefaultCluster = "default";

// Returns `requested_clusters` followed by `default`, without duplicates or empty names.
std::vector<std::string> cluster_search_order(std::span<const std::string_view> requested_clusters);

// Returns the release that `instance` receives, or null if the config does not exist or was deleted. It is safe to pass
// names from clients: a '/' in them cannot reach another application's configs.
ReleasePtr find_config(const view::ConfigView& view, std::string_view environment, std::string_view application,
                       std::string_view cluster, std::string_view name, const InstanceIdentity& instance);

// Returns the first published config among `config_names` in the first cluster that has any of them, or null.
ReleasePtr find_config(const view::ConfigView& view, std::string_view environment, std::string_view application,
                       std::span<const std::string> clusters, std::span<const std::string> config_names,
                       const InstanceIdentity& instance);

}  // namespace cc::service
