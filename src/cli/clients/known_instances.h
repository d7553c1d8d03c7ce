// The instances that read configs: what the commands `instances` and `gray` share.
#pragma once

#include <set>
#include <string>

#include "base/result.h"
#include "cli/session.h"
#include "contract/cluster/instances.h"

namespace cc::cli {

// The parameter ?key= for a complete key, or ?prefix= for a part of one, or for "".
Result<contract::InstanceFilter> key_or_prefix(const std::string& where);

// "8 running, 1 lost"; without the states that no instance has.
std::string states_text(const StateCounts& states);

// Adds a notice that instances were listed or counted without these nodes, if there are any.
void warn_of_missing_nodes(Session& session, const std::set<NodeId>& nodes);
// The text of that warning. requires: !nodes.empty()
std::string missing_nodes_text(const std::set<NodeId>& nodes);

}  // namespace cc::cli
