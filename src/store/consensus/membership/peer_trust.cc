#include "store/consensus/membership/peer_trust.h"

#include <algorithm>

namespace cc::consensus {

VoterList make_voter_list(const MemberList& members, Index membership_log_index) {
  VoterList list{.membership_log_index = membership_log_index, .nodes = {}};
  for (const Member& member : members.items) {
    if (member.type != MemberType::observer) list.nodes.push_back(member.node_id);
  }
  return list;
}

void PeerTrust::set_observer_only(const NodeId& node, bool observer_only) {
  if (observer_only) {
    observer_only_nodes_.insert(node);
  } else {
    observer_only_nodes_.erase(node);
  }
}

bool PeerTrust::is_known_voter(const NodeId& node, const MemberList& members) const {
  if (!can_vote(node)) return false;
  if (members.find(self_) == nullptr)
    return options_.initial_peers.size() <= 1 || std::ranges::count(options_.initial_peers, node, &Peer::id) > 0;
  // A joining member may be a voter already: a node can learn late that an entry was committed.
  const Member* const member = members.find_by_node_id(node);
  return member != nullptr && member->type != MemberType::observer;
}

bool PeerTrust::is_trusted_voter(const NodeId& node, const MemberList& members, Index membership_log_index) const {
  if (!can_vote(node)) return false;
  if (is_known_voter(node, members)) return true;
  if (members.find(self_) == nullptr) membership_log_index = 0;
  return std::ranges::any_of(voter_list_by_reporter_, [&](const auto& report) {
    const auto& [reporter, list] = report;
    return list.membership_log_index > membership_log_index && std::ranges::count(list.nodes, node) > 0 &&
           is_known_voter(reporter, members);
  });
}

}  // namespace cc::consensus
