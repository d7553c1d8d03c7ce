// Raises the cluster's command version (store/state/command_version.h). Runs on the leader.
#pragma once

#include <stop_token>

#include "server/node/leader/job_list.h"

namespace cc::node {

// Raises the version once the cluster exists and all members are connected and support a newer one. Returns when the
// cluster uses this node's latest version, or when `stop` is requested.
void upgrade_cluster_version(const LeaderJobContext& context, const std::stop_token& stop);

}  // namespace cc::node
