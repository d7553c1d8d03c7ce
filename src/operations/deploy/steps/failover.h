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
Result<std::string> find_most_advanced_replica(const HostPool& hosts, const DatabaseSpec& database);

// `target`: the installation with the new topology. The old primary is stopped first, so that there are never two. A
// lost one is configured by a later deployment. This must not be undone: after the promotion the old primary lacks new
// data.
Stages make_database_failover_stages(const DesiredState& target, const std::string& old_primary, bool primary_lost);

// The host that a failover has promoted to the primary of PostgreSQL before it failed: the topology still has the old
// primary. Empty if there is none. `records`: of the installation, the latest last.
std::string find_unrecorded_primary(const std::vector<DeploymentRecord>& records);

// Moves the database to hosts that cannot be replicas, because they have another major version, in two operations.
// The first makes the old primary read-only, and copies its data to the new one. No node knows that yet, so it can be
// undone. The second must not be undone: it is a deployment that stops the old servers last, so that nodes can always
// read.
Stages make_database_migration_stages(const DesiredState& desired, const Topology& current);
Stages make_database_cutover_stages(const DesiredState& desired);

// Refuses while a replica has an older major version than another server.
Stages make_cache_failover_stages(const Topology& topology, const Secrets& secrets, const DeploymentRun& run);

}  // namespace cc::deploy
