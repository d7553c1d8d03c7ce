// Status and health of this node.
#pragma once

#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/cluster/raft_group.h"
#include "server/service/context.h"
#include "store/consensus/log.h"
#include "store/state/queries/queries.h"

namespace cc::service {

struct NodeStatus {
  std::string cluster_id, version;
  Revision revision = 0;
  consensus::Status log;
  std::size_t configs = 0;  // number of published configs
  state::Queries::Counts counts{};
};
// Requires a login or an access key.
Task<Result<NodeStatus>> node_status(Context& context, const Call& call);

// Checksum of this node's complete state, for comparing nodes. Requires the permission `operate`. Reads the whole
// state.
Task<Result<state::Queries::Checksum>> state_checksum(Context& context, const Call& call);

struct Check {
  std::string name, status, message;  // status: "ok" or "failing"; message: meaning and reason
};
struct Health {
  bool serves_reads = false;  // false: load balancers should use other nodes; this one still answers
  bool takes_changes = false;
  bool degraded = false;  // reads are served, but a check fails
  Revision revision = 0;
  std::vector<Check> checks;
};
Health health(const Context& context);

}  // namespace cc::service
