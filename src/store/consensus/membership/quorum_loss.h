// Detects the permanent loss of a majority, and chooses the node to recover from.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

// Returns true if so many voters have reported an empty data directory that the rest cannot elect a leader. Voters that
// are merely down do not count, because they may return with their data. `known_peers` holds each peer's last report.
bool has_lost_quorum(const MemberList& members, const std::map<NodeId, NodeInfo>& known_peers);

// Builds Status::quorum_loss_error. It recommends the voter with the latest log, or an observer if no voter is left,
// and also mentions another node if that has a newer log.
// requires: `survivors` is not empty, and each has `quorum_loss_survivor`
Error quorum_loss_error(const std::vector<NodeInfo>& survivors);

// Formats the result of Log::read_quorum_recovery_code(), such as "node-c:7:1042:9f3a61c2".
std::string make_quorum_recovery_code(const NodeId& node, MemberId member_id, const Log::EntryId& last_entry);

}  // namespace cc::consensus
