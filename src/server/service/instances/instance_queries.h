// The instances of all nodes. An instance that has used several nodes appears once: instance_record.h merges what they
// know.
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
// An instance whose gray release was promoted is not notified, and appears with the published version at once. One that
// has ended long after it got its content does not appear: it was replaced, and says nothing about that content.

// Why an answer may lack instances.
struct InstanceCoverage {
  std::vector<NodeId> missing_nodes{};  // their instances may be absent, or appear with an older content
  bool is_warming_up = false;           // see InstanceRegistry::start()

  bool is_incomplete() const { return is_warming_up || !missing_nodes.empty(); }
};

// A part of the list of instances.
struct InstanceRange {
  std::string address;  // of one config, or a prefix
  bool is_prefix = false;
  std::string cursor{};  // InstancePage::next_cursor of the previous page
};

struct InstancePage : InstanceCoverage {
  std::vector<MergedInstance> items{};  // each is a cc::Instance; sorted by key and name_or_ip()
  std::string next_cursor{};            // `cursor` of the next page; empty: this is the last one
};
// At most `limit` instances of the range, for the configs that the caller may read. A refusal has its reason only if
// the caller may see the refused content. requires: limit > 0
Task<Result<InstancePage>> list_instances(ServiceContext& services, const RequestContext& ctx, InstanceRange range,
                                          std::size_t limit);

// The instances of one config that have got the same content last.
struct ReleaseInstanceCounts {
  std::string address;
  ReleaseNumber release_number = 0;
  std::string gray_name{};
  InstanceStateCounts state_counts{};
  bool operator==(const ReleaseInstanceCounts&) const = default;
};
struct CountInstancesResult : InstanceCoverage {
  std::vector<ReleaseInstanceCounts> items{};                   // sorted by key, version and gray release
  std::map<std::string, InstanceStateCounts> by_application{};  // of all the configs together; "": it is not known
};
// Counts for those of the configs that the caller may read.
Task<Result<CountInstancesResult>> count_instances(ServiceContext& services, const RequestContext& ctx,
                                                   std::vector<std::string> addresses);

// Those of the configs for which FleetSnapshot::is_known_empty() holds; none if the nodes do not answer briefly. It
// checks no permissions, because a caller may publish without the permission to read.
Task<std::set<std::string>> find_configs_without_instances(ServiceContext& services, const RequestContext& ctx,
                                                           std::vector<std::string> addresses);

// For the response to a change, which is already made: the same call, but it waits only briefly for other nodes.
RequestContext with_short_deadline(const ServiceContext& services, RequestContext ctx);

// --- for the jobs of the leader ---
//
// They block for about a second at most, on any thread, and check no permissions.

struct FleetSnapshot {
  // Each that has ended stays for kLostInstanceTtl, however long it had its content. Instance::release_number and gray
  // are those of the request: compare Instance::content.
  std::vector<cc::Instance> instances{};
  bool has_missing_nodes = false;
  bool is_warming_up = false;
  bool is_truncated = false;  // a missing node has answered at first: it may have more records than the time allows

  // Whether it is certain that the config has no instance. One that has ended still counts: it may only be cut off by
  // a proxy, and Apollo's client then waits for up to two minutes before it tries again.
  bool is_known_empty() const { return instances.empty() && !has_missing_nodes && !is_warming_up; }
};
FleetSnapshot query_fleet(const FanOutSources& sources, const std::string& address);

// The keys of the configs of which a waiting or reporting instance has got another content than it had, or has
// reported a new refusal, within InstanceRegistry::kRecentChangeWindow. Sorted. Its cost does not depend on the number
// of instances.
std::vector<std::string> query_changed_configs(const FanOutSources& sources);

// --- for handle_peer_request() ---

std::string handle_instances_request(const FanOutSources& sources, const peer::InstancesQuery& request,
                                     const std::vector<std::string>& peer_environments);
std::string handle_changed_configs_request(const FanOutSources& sources, const peer::ChangedConfigsQuery& request);

}  // namespace cc::service
