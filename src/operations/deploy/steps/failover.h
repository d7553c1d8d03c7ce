// Promotes a replica of PostgreSQL or Redis to primary: as a planned failover, or because the old primary is lost.
#pragma once

#include <string>
#include <vector>

#include "operations/deploy/steps/deployment_history.h"
#include "operations/deploy/steps/deployment_stages.h"
#include "operations/deploy/steps/executor.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// The replica that has received the most WAL from the primary.
Result<std::string> find_most_advanced_replica(const HostContext& hosts, const DatabaseSpec& database);

// `target_state` has the new topology. The old primary is stopped first, so that there are never two; if it is lost, a
// later deployment reconfigures it. These stages must not be undone, because the old primary misses writes made after
// the promotion.
Stages make_database_failover_stages(const DesiredState& target_state, const std::string& old_primary,
                                     bool primary_lost);

// Returns the host that a failed failover promoted to PostgreSQL primary without updating the topology, or "" if there
// is none. `records` is the installation's history, oldest first.
std::string find_incomplete_failover_target(const std::vector<DeploymentRecord>& records);

// These two operations migrate the database to hosts that cannot be replicas because their major version differs. The
// first makes the old primary read-only and copies its data. No node uses the copy yet, so it can be undone. The
// cutover must not be undone: it is a deployment that stops the old servers last, so that nodes can always read.
Stages make_database_migration_stages(const DesiredState& desired, const Topology& current);
Stages make_database_cutover_stages(const DesiredState& desired);

// The stages fail if a replica has an older major version than another server.
Stages make_cache_failover_stages(const Topology& topology, const Secrets& secrets, const DeploymentRun& run);

}  // namespace cc::deploy
