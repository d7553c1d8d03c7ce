// Notices that a group has lost its majority for good, and chooses the node with which it can continue.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

// Whether so many voters have reported an empty data directory that the others cannot elect a leader. Voters that are
// only absent do not count: they may return with their data. `known_peers`: the last report of each other node.
bool has_lost_quorum(const MemberList& members, const std::map<NodeId, NodeInfo>& known_peers);

// Status::quorum_loss. It names the voter with the latest log, or an observer if no voter is left. If another node
// has a newer log, it names that one, too. requires: not empty; all have a `survivor`
Error quorum_loss_error(const std::vector<NodeInfo>& survivors);

// Log::read_recovery_code(): "node-c:7:1042:9f3a61c2"
std::string make_recovery_code(const NodeId& node, MemberId member_id, const Log::EntryId& last_entry);

}  // namespace cc::consensus
