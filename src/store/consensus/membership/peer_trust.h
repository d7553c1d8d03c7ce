// Which nodes may act as voters: campaign, lead, and speak for the cluster (decision 0047). It is only of use if the
// names of nodes are proven by certificates.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"

namespace cc::consensus {

// The members that vote or are about to, as of one entry of the log.
struct VoterList {
  Index members_index = 0;
  std::vector<NodeId> nodes;
};
VoterList make_voter_list(const MemberList& members, Index members_index);

class PeerTrust {
 public:
  // `options` must stay valid. `self`: the id of this node's directory.
  PeerTrust(const Options& options, MemberId self) : options_(options), self_(self) {}

  // `observer_only`: NodeInfo::observer_only. It holds until the next hello of the node.
  void record_certificate(const NodeId& node, bool observer_only);
  bool can_vote(const NodeId& node) const { return !observer_only_nodes_.contains(node); }

  void on_voter_list(const NodeId& from, VoterList list) { voter_list_by_reporter_[from] = std::move(list); }

  // `members`, `members_index`: the list that this node has applied. It may be old, so a newer list of one of its
  // voters also counts. Until the list has this node, raft.peers takes its place; without that setting all nodes are
  // trusted.
  bool is_voter(const NodeId& node, const MemberList& members, Index members_index) const;

 private:
  bool is_known_voter(const NodeId& node, const MemberList& members) const;

  const Options& options_;
  const MemberId self_;
  std::map<NodeId, VoterList> voter_list_by_reporter_;
  std::set<NodeId> observer_only_nodes_;
};

}  // namespace cc::consensus
