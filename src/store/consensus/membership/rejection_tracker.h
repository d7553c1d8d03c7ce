// Counts how often other nodes reject this one. A node that most of them reject, for a reason that it cannot fix by
// itself, should stop.
//
// A single rejection does not count: that node may be wrong, or may still remember an earlier process of this node.
// Only the given nodes count, by id and address, so that another node with the secret cannot stop this one. Only
// messages from authenticated nodes count: `conflict`, and `not_found` from the leader, which speaks for the majority,
// when this data directory belongs to no member any more. Any other error could be caused by an attacker on the
// network.
#pragma once

#include <map>
#include <vector>

#include "base/result.h"
#include "store/consensus/log.h"

namespace cc::consensus {

class RejectionTracker {
 public:
  // The nodes that count from now on. `self` may be among them, and is ignored.
  void set_peers(std::vector<Peer> peers, const NodeId& self);
  void record_rejection(const Peer& peer, const Error& error);
  // A message between members arrived: the node accepts this one. A new connection alone does not count: the node may
  // reject this one right after it.
  void record_contact(const NodeId& node) { rejection_counts_.erase(node); }

  // True after two rejections by the leader, or after two by each of a majority since they were last heard: a majority
  // of the other nodes if this node has no log, else a majority of all nodes.
  bool is_rejected_by_majority(bool log_is_empty) const;

 private:
  std::vector<Peer> peers_;
  std::map<NodeId, int> rejection_counts_;
  int leader_rejection_count_ = 0;
};

}  // namespace cc::consensus
