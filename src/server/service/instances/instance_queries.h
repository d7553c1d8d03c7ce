// Queries the instances of all nodes. An instance that has used several nodes appears once, with its records merged as
// in instance_record.h.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/instance.h"
#include "model/node_id.h"
#include "server/service/cluster/fan_out.h"
#include "server/service/instances/instance_record.h"
#include "server/service/instances/instance_registry.h"

namespace cc::peer {
class ChangedConfigsQuery;
class InstancesQuery;
}  // namespace cc::peer

namespace cc::service {

struct RequestContext;

// --- for requests ---
//
// An instance whose gray release was promoted is not notified, and immediately appears with the published release. One
// that stopped long after receiving its content is omitted: it was replaced, which says nothing about that content.

// Explains why a result may be missing instances.
struct InstanceQueryCoverage {
  std::vector<NodeId> missing_nodes{};  // their instances may be absent, or appear with an older content
  bool is_warming_up = false;           // see InstanceRegistry::start()

  bool is_incomplete() const { return is_warming_up || !missing_nodes.empty(); }
};

// Selects the instances to list.
struct InstanceQueryRange {
  std::string address;  // a config address or a prefix
  bool is_prefix = false;
  std::string cursor{};               // InstancePage::next_cursor of the previous page
  bool with_refusal_reasons = false;  // as far as reveal_refusal_reasons() lets the caller see them
};

struct InstancePage : InstanceQueryCoverage {
  std::vector<MergedInstance> items{};  // sorted by config address, then name_or_ip()
  std::string next_cursor{};            // empty on the last page
};
// Returns up to `limit` instances of the configs that the caller may read. `limit` must be positive.
Task<Result<InstancePage>> list_instances(ServiceContext& services, const RequestContext& ctx, InstanceQueryRange range,
                                          std::size_t limit);

// Counts the instances of one config that last received the same content.
struct ReleaseInstanceCounts {
  std::string address;
  ReleaseNumber release_number = 0;
  std::string gray_name{};
  InstanceStateCounts state_counts{};
  bool operator==(const ReleaseInstanceCounts&) const = default;
};
struct CountInstancesResult : InstanceQueryCoverage {
  std::vector<ReleaseInstanceCounts> items{};  // sorted by address, release number and gray release
  // totals over all configs; "" if the application is unknown
  std::map<std::string, InstanceStateCounts> by_application{};
};
// Skips the configs that the caller may not read.
Task<Result<CountInstancesResult>> count_instances(ServiceContext& services, const RequestContext& ctx,
                                                   std::vector<std::string> addresses);

// Returns the addresses that are known to have no instances, as in
// ConfigInstancesSnapshot::is_known_to_have_no_instances(). Gives up if the nodes do not respond quickly. Checks no
// permissions, because a caller may publish without being allowed to read.
Task<std::set<std::string>> find_configs_without_instances(ServiceContext& services, const RequestContext& ctx,
                                                           std::vector<std::string> addresses);

// Returns a copy of `ctx` that waits only briefly for other nodes. Used to add details to the response of a change that
// is already committed.
RequestContext with_short_fan_out_deadline(const ServiceContext& services, RequestContext ctx);

// --- for the jobs of the leader ---
//
// They block for about a second at most, on any thread, and check no permissions.

// The instances of one config on all nodes.
struct ConfigInstancesSnapshot {
  // Stopped instances remain for kLostInstanceTtl, however long they had their content. Their release_number and
  // gray_name do not reflect a later promotion, so compare ClientInstance::content_id instead.
  std::vector<cc::ClientInstance> instances{};
  bool has_missing_nodes = false;
  bool is_warming_up = false;
  bool is_truncated = false;  // a node sent only part of its records, perhaps for lack of time

  // Returns true if the config certainly has no instances. A stopped one still counts: a proxy may only have
  // disconnected it, and Apollo's client then waits up to two minutes before retrying.
  bool is_known_to_have_no_instances() const { return instances.empty() && !has_missing_nodes && !is_warming_up; }
};
ConfigInstancesSnapshot query_config_instances(const FanOutDependencies& dependencies, const std::string& address);

// Returns the sorted addresses of the configs for which a watching or reporting instance received different content, or
// reported a new refusal, within InstanceRegistry::kRecentChangeWindow. The cost does not depend on the number of
// instances.
std::vector<std::string> query_recently_changed_configs(const FanOutDependencies& dependencies);

// --- for handle_peer_request() ---

std::string handle_instances_request(const FanOutDependencies& dependencies, const peer::InstancesQuery& request,
                                     const std::vector<std::string>& peer_environments);
std::string handle_changed_configs_request(const FanOutDependencies& dependencies,
                                           const peer::ChangedConfigsQuery& request);

}  // namespace cc::service
