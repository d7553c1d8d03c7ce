// Raises the cluster's command version (store/state/command_version.h). Runs on the leader.
#pragma once

#include <functional>
#include <stop_token>
#include <string>

#include "base/clock.h"
#include "store/consensus/log.h"

namespace cc::node {

// Raises the version once the cluster exists and all members are connected and support a newer one. Returns when the
// cluster uses this node's latest version, or when `stop` is requested.
void upgrade_cluster_version(consensus::Log& log, const Clock& clock,
                             const std::function<std::string()>& get_cluster_id, const std::stop_token& stop);

}  // namespace cc::node
