// Maintenance of an installation, as stages of steps. Each step reports what is due before it runs, causes no downtime,
// and is not undone.
#pragma once

#include <string>
#include <vector>

#include "operations/deploy/checks/verify.h"
#include "operations/deploy/files/secrets.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Checks that all nodes have the same state. Reads the complete state of each node.
HostProbe make_state_consistency_probe(const Topology& topology);

// Runs each node's maintenance of its data directory (server/node/maintenance.h). In the archive, vacuums and analyzes
// tables (including partitioned ones, which autovacuum skips), rebuilds bloated indexes concurrently, and creates next
// month's partition.
Stage make_database_maintenance_stage(const Topology& topology, const DeploymentRun& run);

// Deletes old releases, which can be installed again from their packages; data that deployments keep for a rollback;
// and files of interrupted runs.
Stage make_cleanup_stage(const Topology& topology);

// Updates the package lists of the hosts if they are older than a day.
Stage make_apt_update_stage(const Topology& topology);
// The pending security updates of the packages that run on a host, and of their dependencies. If the topology names
// package files: all newer versions in them. Only a plan: it changes nothing.
Stage make_update_check_stage(const Topology& topology, const Secrets& secrets);
// Installs the updates on these hosts, one after the other. Before the next host, its services must be ready and the
// health checks must succeed. Replicas are updated before primaries, and the leader is the last node.
Stages make_rolling_update_stages(const Topology& topology, const Secrets& secrets,
                                  const std::vector<std::string>& hosts);

// Writes metrics about the maintenance for Prometheus, which the node exporter of each host reads.
Stage make_maintenance_metrics_stage(const Topology& topology, const DeploymentRun& run);

}  // namespace cc::deploy
