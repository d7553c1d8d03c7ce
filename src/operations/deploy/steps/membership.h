// Adds nodes to a running cluster and removes them, on the hosts.
#pragma once

#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Adds new voters, or the new observers of a site, to the cluster before they are started. Empty if there are none.
Stage make_cluster_join_stage(const Topology& topology, std::string name, const std::vector<std::string>& hosts);
// Removes nodes from the cluster after the load balancers have stopped using them.
Stage make_cluster_leave_stage(const Topology& topology);

}  // namespace cc::deploy
