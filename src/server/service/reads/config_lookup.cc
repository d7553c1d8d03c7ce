#include "server/service/reads/config_lookup.h"

#include <algorithm>

namespace cc::service {

std::vector<std::string> cluster_search_order(std::span<const std::string_view> requested_clusters) {
  std::vector<std::string> clusters;
  const auto add = [&clusters](std::string_view name) {
    if (!name.empty() && std::ranges::find(clusters, name) == clusters.end()) clusters.emplace_back(name);
  };
  std::ranges::for_each(requested_clusters, add);
  add(kDefaultCluster);
  return clusters;
}

ReleasePtr find_config(const view::ConfigView& view, std::string_view environment, std::string_view application,
                       std::string_view cluster, std::string_view name, const InstanceIdentity& instance) {
  std::string address;
  address.reserve(environment.size() + application.size() + cluster.size() + name.size() + 3);
  for (const std::string_view part : {environment, application, cluster})
    address.append(part).push_back('/');
  ReleasePtr release = view.find(address.append(name), instance);
  const bool matches = release && !release->deleted && release->address.environment == environment &&
                       release->address.application == application;
  return matches ? release : nullptr;
}

ReleasePtr find_config(const view::ConfigView& view, std::string_view environment, std::string_view application,
                       std::span<const std::string> clusters, std::span<const std::string> config_names,
                       const InstanceIdentity& instance) {
  for (const std::string& cluster : clusters) {
    for (const std::string& name : config_names) {
      if (ReleasePtr release = find_config(view, environment, application, cluster, name, instance)) return release;
    }
  }
  return nullptr;
}

}  // namespace cc::service
