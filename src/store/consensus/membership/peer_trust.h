// Decides which nodes may act as voters: campaign, lead, and speak for the cluster (decision 0047). This protects the
// cluster only if certificates prove the node names. Log thread only.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"

namespace cc::consensus {

// The voters and joining members as of log entry `membership_log_index`.
struct VoterList {
  Index membership_log_index = 0;
  std::vector<NodeId> nodes;
};
VoterList make_voter_list(const MemberList& members, Index membership_log_index);

class PeerTrust {
 public:
  // `options` must outlive this object. `self` is this node's member ID.
  PeerTrust(const Options& options, MemberId self) : options_(options), self_(self) {}

  // Records NodeInfo::observer_only, which holds until the node's next hello.
  void set_observer_only(const NodeId& node, bool observer_only);
  bool can_vote(const NodeId& node) const { return !observer_only_nodes_.contains(node); }

  void on_voter_list(const NodeId& from, VoterList list) { voter_list_by_reporter_[from] = std::move(list); }

  // Returns true if `node` may act as a voter. `members` is the list that this node applied at `membership_log_index`.
  // It may be outdated, so a newer list from one of its voters also counts. Until it includes this node, Options::peers
  // is used instead; if that names no other node, all nodes are trusted.
  bool is_trusted_voter(const NodeId& node, const MemberList& members, Index membership_log_index) const;

 private:
  bool is_known_voter(const NodeId& node, const MemberList& members) const;

  const Options& options_;
  const MemberId self_;
  std::map<NodeId, VoterList> voter_list_by_reporter_;
  std::set<NodeId> observer_only_nodes_;
};

}  // namespace cc::consensus
