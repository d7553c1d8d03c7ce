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

// Returns the members and the leader as this node sees them.
contract::ClusterStatus to_cluster_status(const consensus::Status& raft_status);

// Returns this node's serialized response to a peer's query about the members.
std::string handle_members_request(const consensus::Status& raft_status);

// Returns this node's status, with reachability fetched from the leader and details from slow or stalled members.
// Requires a login or an access key. The status of backups and the optional checksum, which reads the whole state,
// require the permission `operate`.
Task<Result<contract::NodeStatus>> read_node_status(ServiceContext& services, const RequestContext& ctx,
                                                    contract::NodeStatusRequest request = {});

// Describes in English that this node is stalled or slow, and its oldest unfinished work. Returns "" if it is neither.
std::string describe_raft_slowness(const consensus::Status& raft_status);

struct NodeHealth {
  bool serves_reads = false;  // if false, load balancers should avoid this node, though it still responds
  bool accepts_writes = false;
  bool degraded = false;  // reads are served, but a check fails
  Revision revision = 0;
  std::vector<contract::HealthCheck> checks;
};
NodeHealth check_health(const ServiceContext& services);
// Implements /readyz. Returns why clients should send reads (or writes) to another node, or nullopt if this one is
// ready.
std::optional<std::string> not_ready_reason(const ServiceContext& services, bool for_writes);

}  // namespace cc::service
