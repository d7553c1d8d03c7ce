// Cluster bootstrap. A node without a log forms a new group together with the other initial members, or waits until an
// existing group adds it.
//
// Each initial member writes the same list of members to its log. So all of them must be connected and know the member
// ids of each other: a node with a new data directory is a new member.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

// The initial members of a new group, by id: those of raft.peers; without peers, this node; none when it joins a group.
std::vector<Peer> initial_peers(const Options& options);

// "1@10.0.0.1:7848,2@10.0.0.2:7848"
std::string format_members(const std::vector<Peer>& peers);
std::string format_members(const MemberList& members);
std::vector<MemberId> member_ids(const MemberList& members);

struct BootstrapStatus {
  MemberList members;           // of the new group; id 0: not connected yet
  bool can_bootstrap = false;   // all initial members are connected, agree on this list, and none is in a group
  bool cluster_exists = false;  // there is a group already
  std::string wait_reason;      // the reason, as text, if it cannot form a group yet
};
// Evaluates what the connected nodes have reported. `self`: the member id of this node's directory.
BootstrapStatus evaluate_bootstrap(const Options& options, MemberId self,
                                   const std::map<NodeId, NodeInfo>& known_peers);

// The initial members of a group that begins with a backup. Each node computes the same ids without asking the others:
// they are derived from the position where the log begins, which is unique in the group.
MemberList initial_members_from_backup(const Options& options, const Log::EntryId& last_entry);

}  // namespace cc::consensus
