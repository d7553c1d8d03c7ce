// Status and health of this node, and of the members of its cluster.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/cluster/health.h"
#include "contract/cluster/nodes.h"
#include "model/types.h"
#include "server/service/cluster/raft_cluster.h"
#include "server/service/context.h"
#include "store/consensus/log.h"

namespace cc::service {

// The members and the leader, as this node knows them.
contract::ClusterStatus to_cluster_status(const consensus::Status& raft_status);

// For handle_peer_request(): what this node knows of the members.
std::string handle_members_request(const consensus::Status& raft_status);

// A follower asks the leader which members are reachable, and each node asks those that are slow or stalled. Requires a
// login or an access key. The checksum reads the whole state, and requires the permission `operate`.
Task<Result<contract::NodeStatus>> read_node_status(ServiceContext& services, const RequestContext& ctx,
                                                    contract::NodeStatusRequest request = {});

// In English: whether this node is stalled or slow, and its oldest unfinished work. Empty if it is neither.
std::string describe_slowness(const consensus::Status& raft_status);

struct NodeHealth {
  bool serves_reads = false;  // false: load balancers should use other nodes; this one still answers
  bool accepts_writes = false;
  bool degraded = false;  // reads are served, but a check fails
  Revision revision = 0;
  std::vector<contract::HealthCheck> checks;
};
NodeHealth check_health(const ServiceContext& services);
// The answer of /readyz: why clients should read, or make changes, at another node. Nothing if this one is ready.
std::optional<std::string> not_ready_reason(const ServiceContext& services, bool for_writes);

}  // namespace cc::service
