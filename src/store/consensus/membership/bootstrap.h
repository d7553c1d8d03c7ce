// Cluster bootstrap. A node without a log either forms a new cluster with the other initial members, or waits for an
// existing cluster to add it.
//
// Every initial member writes the same member list to its log. Member IDs belong to data directories and cannot be
// configured, so all initial members must first connect and exchange them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

// Returns the initial members, sorted by ID: Options::peers if set, otherwise just this node, or none if it joins an
// existing cluster.
std::vector<Peer> initial_peers(const Options& options);

// Returns a list such as "1@10.0.0.1:7848,2@10.0.0.2:7848".
std::string format_members(const std::vector<Peer>& peers);
std::string format_members(const MemberList& members);
std::vector<MemberId> member_ids(const MemberList& members);

struct BootstrapStatus {
  MemberList members;          // The initial members. Those not connected yet have ID 0.
  bool can_bootstrap = false;  // All are connected and agree on the list, and none is in a cluster.
  bool cluster_exists = false;
  std::string wait_reason;  // Describes why the cluster cannot be formed yet.
};
// Decides from the peers' reports whether a cluster can be formed. `self` is this node's member ID.
BootstrapStatus evaluate_bootstrap(const Options& options, MemberId self,
                                   const std::map<NodeId, NodeInfo>& known_peers);

// Returns the initial members of a cluster restored from a backup. Their IDs are derived from all arguments but the
// local node, so nodes that restore in the same way compute the same ones without communicating.
MemberList initial_members_from_backup(const Options& options, std::string_view restore_id,
                                       const Log::EntryId& last_entry);

}  // namespace cc::consensus
