// Counts how often peers reject this node. It should stop if most of them do so for a reason that it cannot fix.
//
// One rejection is not enough: the peer may be mistaken, or remember an earlier process of this node. Only known peers
// count, matched by ID and address, so that a stranger with the secret cannot stop this node. Only two errors count,
// both from authenticated peers: `conflict`, and `not_found`, with which the leader reports on behalf of the majority
// that this data directory is no longer a member. A network attacker could cause any other error.
//
// Log thread only.
#pragma once

#include <map>
#include <vector>

#include "base/result.h"
#include "store/consensus/log.h"

namespace cc::consensus {

class RejectionTracker {
 public:
  // Sets the peers whose rejections count. `self` is ignored if it is among them.
  void set_peers(std::vector<Peer> peers, const NodeId& self);
  void record_rejection(const Peer& peer, const Error& error);
  // Resets the peer's count. Call for a Raft message, which proves that it accepts this node. A new connection does
  // not, because a rejection may follow.
  void record_contact(const NodeId& node) { rejection_counts_.erase(node); }

  // Returns true if the leader has rejected this node twice, or a majority have each done so twice since their last
  // contact. If `log_is_empty`, a majority of the other nodes is enough; otherwise it takes a majority of all nodes.
  bool is_rejected_by_majority(bool log_is_empty) const;

 private:
  std::vector<Peer> peers_;
  std::map<NodeId, int> rejection_counts_;
  int leader_rejection_count_ = 0;
};

}  // namespace cc::consensus
