#include "server/service/scopes/read_simulator.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/service/instances/instance_tracking.h"
#include "server/service/reads/config_lookup.h"
#include "server/service/reads/property_sources.h"
#include "server/service/scopes/mappings.h"

namespace cc::service {

ReadSimulator::ReadSimulator(ServiceContext& services, const RequestContext& ctx, const NameMappings& mappings,
                             std::optional<ClusterChange> cluster_change)
    : services_(services), ctx_(ctx), mappings_(mappings), cluster_change_(std::move(cluster_change)) {}

Task<std::string> ReadSimulator::resolve(const MergedInstance& instance) {
  const RequestedScopeNames& sent = instance.requested_names;
  ConfigAddress address = ConfigAddress::from_parts(split_config_address(instance.config_address));
  if (instance.protocol == "nacos") {
    const auto either = [](const std::string& name, const std::string& part) { return name.empty() ? part : name; };
    address = mappings_.resolve_nacos_address(either(sent.nacos_tenant, address.environment),
                                              either(sent.nacos_group, address.application),
                                              either(sent.nacos_data_id, address.name));
  } else if (!sent.spring_label.empty()) {
    address.cluster = co_await resolve_label(address.environment, sent);
    if (address.cluster.empty()) co_return "";
    if (!exists(address)) address.cluster = kDefaultCluster;
  } else if (!serves_datacenter(sent)) {
    co_return "";
  }
  co_return exists(address) && can_get(instance, address.to_string()) ? address.to_string() : "";
}

Task<std::string> ReadSimulator::resolve_label(const std::string& environment, const RequestedScopeNames& sent) {
  const std::string cluster = mappings_.resolve(NameMappingKind::spring_label, sent.spring_label);
  auto [is_served, is_new] = clusters_.try_emplace({environment, sent.spring_applications, cluster});
  if (is_new) {
    std::vector<std::string> applications = parse_name_list(sent.spring_applications);
    if (cluster_change_ && cluster_change_->environment == environment && cluster_change_->name == cluster &&
        std::erase(applications, cluster_change_->application) != 0)
      is_served->second = cluster_change_->exists_afterwards;
    if (!is_served->second)
      is_served->second = co_await is_config_cluster_served(services_, ctx_, environment, applications, cluster);
  }
  co_return is_served->second ? cluster : "";
}

bool ReadSimulator::serves_datacenter(const RequestedScopeNames& sent) const {
  return sent.datacenter.empty() || std::ranges::count(mappings_.consul_datacenters(), sent.datacenter) != 0;
}

// A config that a change in progress creates exists for some instances.
bool ReadSimulator::exists(const ConfigAddress& address) const {
  const view::PackedRelease* const release = services_.view.find_packed(address.to_string());
  return release != nullptr &&
         (!release->is_deleted() || (release->overlay() != nullptr && !release->overlay()->changes().empty()));
}

bool ReadSimulator::can_get(const MergedInstance& instance, const std::string& address) {
  const view::PackedRelease& release = *services_.view.find_packed(address);
  if (address == instance.config_address) return true;
  if (instance.is_anonymous) return !release.is_secret();
  auto [it, is_new] = callers_.try_emplace(instance.principal_name);
  if (is_new)
    it->second = services_.user_directory->find_caller_by_name(instance.principal_name, services_.clock.wall_time());
  return it->second && can_read_content(*it->second, release);
}

}  // namespace cc::service
