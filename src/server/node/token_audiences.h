// The audiences that a node accepts in the tokens of workloads. By default, each installation has its own, so that one
// installation cannot use the tokens that it receives at another.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/node/settings/settings.h"

namespace cc::node {

// Returns the ID for a new cluster. It differs in form from the IDs that versions before 2.1 made, which is how every
// node, also after a restore, knows whether workloads may rely on the audience that those versions shared.
std::string make_cluster_id();

// Returns workloads.audiences or, by default, "config-center-" and the cluster's ID. A cluster that was created before
// 2.1 also keeps "config-center".
std::vector<std::string> accepted_audiences(const Settings& settings, std::string_view cluster_id);

// If the node has issuers and the default audiences, logs its audience, or how to give up the shared one.
void log_default_audiences(const Settings& settings, std::string_view cluster_id);

}  // namespace cc::node
