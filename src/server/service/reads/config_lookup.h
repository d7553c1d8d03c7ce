// Finds the config that an application gets: that of its cluster, otherwise that of the cluster `default`.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model/gray.h"
#include "model/types.h"
#include "store/view/config_view.h"

namespace cc::service {

inline constexpr std::string_view kDefaultCluster = "default";

// The clusters to search, in order: those in `requested_clusters`, without duplicates, then `default`.
std::vector<std::string> cluster_search_order(std::span<const std::string_view> requested_clusters);

// The release that `instance` gets; null if there is no such config, or if it was deleted. A name from a client may
// contain
// '/': configs of another application found that way are not returned.
ReleasePtr find_config(const view::ConfigView& view, std::string_view environment, std::string_view application,
                       std::string_view cluster, std::string_view name, const InstanceIdentity& instance);

// The first published config among `names`, in the first cluster that has one of them. Null when there is none.
ReleasePtr find_config(const view::ConfigView& view, std::string_view environment, std::string_view application,
                       std::span<const std::string> clusters, std::span<const std::string> names,
                       const InstanceIdentity& instance);

}  // namespace cc::service
