#include "store/consensus/membership/rejection_tracker.h"

#include <algorithm>
#include <utility>

#include "store/consensus/transport/errors.h"

namespace cc::consensus {

void RejectionTracker::set_peers(std::vector<Peer> peers, const NodeId& self) {
  std::erase_if(peers, [self](const Peer& peer) { return peer.id == self; });
  peers_ = std::move(peers);
}

void RejectionTracker::record_rejection(const Peer& peer, const Error& error) {
  if (std::ranges::find(peers_, peer) == peers_.end()) return;
  if (error.code == Code::conflict) ++rejection_counts_[peer.id];
  // A stale DNS record can lead to the wrong node, which says nothing about this one.
  if (error.code == Code::not_found && !error.is<errors::OtherNodeAtAddress>()) ++leader_rejection_count_;
}

bool RejectionTracker::is_rejected_by_majority(bool log_is_empty) const {
  const auto confirmed = std::ranges::count_if(peers_, [this](const Peer& peer) {
    const auto found = rejection_counts_.find(peer.id);
    return found != rejection_counts_.end() && found->second >= 2;
  });
  return leader_rejection_count_ >= 2 ||
         2 * static_cast<std::size_t>(confirmed) > peers_.size() + (log_is_empty ? 0 : 1);
}

}  // namespace cc::consensus
