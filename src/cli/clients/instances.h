// Helpers shared by the `instances` and `change` commands.
#pragma once

#include <set>
#include <string>

#include "base/result.h"
#include "cli/session.h"
#include "contract/cluster/instances.h"

namespace cc::cli {

// Returns an ?address= filter for a full address, and a ?prefix= filter for a partial or empty one.
Result<contract::ListInstancesRequest> parse_instance_filter(const std::string& scope);

// "8 running, 1 lost"; without the states that no instance has.
std::string format_state_counts(const InstanceStateCounts& state_counts);

// Adds a notice that instances were listed or counted without these nodes, if there are any.
void warn_about_unreachable_nodes(Session& session, const std::set<NodeId>& nodes);
// The text of that warning. requires: !nodes.empty()
std::string format_unreachable_nodes(const std::set<NodeId>& nodes);

}  // namespace cc::cli
