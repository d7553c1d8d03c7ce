// Notices that a group has lost its majority for good, and chooses the node with which it can continue.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

// Whether so many voters have reported an empty data folder that the others cannot elect a leader. Voters that are
// only absent do not count: they may return with their data. `met`: the last report of each other node.
bool has_lost_majority(const Members& members, const std::map<NodeId, NodeInfo>& met);

// The voter with the newest log; an observer only if no voter is left. requires: not empty; all have a `survivor`
const NodeInfo& best_survivor(const std::vector<NodeInfo>& survivors);

// Log::recovery_code(): "node-c:7:1042:9f3a61c2"
std::string recovery_code_of(const NodeId& node, MemberId folder, const Log::LastEntry& end);

}  // namespace cc::consensus
