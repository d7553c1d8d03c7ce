#include "server/service/configs/config_lookup.h"

#include <algorithm>

namespace cc::service {

std::vector<std::string> clusters_to_search(std::span<const std::string_view> named) {
  std::vector<std::string> clusters;
  const auto add = [&clusters](std::string_view name) {
    if (!name.empty() && std::ranges::find(clusters, name) == clusters.end()) clusters.emplace_back(name);
  };
  std::ranges::for_each(named, add);
  add(kDefaultCluster);
  return clusters;
}

ReleasePtr find_config(const view::View& view, std::string_view environment, std::string_view application,
                       std::string_view cluster, std::string_view name, const InstanceIdentity& who) {
  std::string key;
  key.reserve(environment.size() + application.size() + cluster.size() + name.size() + 3);
  for (const std::string_view part : {environment, application, cluster})
    key.append(part).push_back('/');
  ReleasePtr release = view.find(key.append(name), who);
  const bool is_asked = release && !release->deleted && release->key.environment == environment &&
                        release->key.application == application;
  return is_asked ? release : nullptr;
}

ReleasePtr find_config(const view::View& view, std::string_view environment, std::string_view application,
                       std::span<const std::string> clusters, std::span<const std::string> names,
                       const InstanceIdentity& who) {
  for (const std::string& cluster : clusters) {
    for (const std::string& name : names) {
      if (ReleasePtr release = find_config(view, environment, application, cluster, name, who)) return release;
    }
  }
  return nullptr;
}

}  // namespace cc::service
