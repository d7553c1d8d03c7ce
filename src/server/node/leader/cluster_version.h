// Raises the command version of the group (store/state/command_version.h). Runs on the leader.
#pragma once

#include <functional>
#include <stop_token>
#include <string>

#include "base/clock.h"
#include "store/consensus/log.h"

namespace cc::node {

// Raises the version once there is a cluster, every member is connected, and all of them support a newer one. Returns
// when the group uses the latest version of this node, or when a stop is requested.
void upgrade_cluster_version(consensus::Log& log, const Clock& clock,
                             const std::function<std::string()>& get_cluster_id, const std::stop_token& stop);

}  // namespace cc::node
