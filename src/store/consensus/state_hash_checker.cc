#include "store/consensus/state_hash_checker.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace cc::consensus {

void StateHashChecker::reset(IndexedHash initial_hash) {
  local_hashes_.assign(1, initial_hash);
  peers_.clear();
  diverged_index_ = 0;
}

void StateHashChecker::record_applied(IndexedHash applied_hash) {
  if (local_hashes_.size() == kMaxRetainedHashes) local_hashes_.pop_front();
  local_hashes_.push_back(applied_hash);
}

void StateHashChecker::on_report(MemberId from, const StateHashReport& report) {
  PeerState& peer = peers_[from];
  if (report.last_applied.index == 0) peer = {};  // it has no state
  check_peer(peer);
  // The older hash is kept: a node that is always behind would never reach the latest one.
  const auto keep = [](IndexedHash& pending, IndexedHash reported) {
    if (pending.index == 0 || reported.index < pending.index) pending = reported;
  };
  keep(peer.pending.last_applied, report.last_applied);
  keep(peer.pending.quorum_confirmed, report.quorum_confirmed);
  check_peer(peer);
}

std::optional<bool> StateHashChecker::take_and_compare(IndexedHash& remote) const {
  if (remote.index == 0 || remote.index > local_hashes_.back().index) return std::nullopt;
  const IndexedHash taken = std::exchange(remote, {});
  const auto local = std::ranges::lower_bound(local_hashes_, taken.index, {}, &IndexedHash::index);
  if (local->index != taken.index) return std::nullopt;
  return local->hash == taken.hash;
}

void StateHashChecker::check_peer(PeerState& peer) {
  const StateHashReport pending = peer.pending;
  if (const std::optional<bool> equal = take_and_compare(peer.pending.last_applied)) {
    peer.diverged = !*equal;
    if (*equal) peer.last_match = pending.last_applied;
  }
  if (take_and_compare(peer.pending.quorum_confirmed) == std::optional(false))
    diverged_index_ = pending.quorum_confirmed.index;
}

StateHashChecker::CheckResult StateHashChecker::compare_with_peers(const MemberList& members, MemberId self) {
  std::erase_if(peers_, [&](const auto& peer) { return members.find(peer.first) == nullptr; });
  CheckResult result;
  result.report.last_applied = local_hashes_.back();
  std::vector<IndexedHash> voter_hashes;
  for (const Member& member : members.items) {
    IndexedHash last_match = local_hashes_.back();
    if (member.member_id != self) {
      PeerState& peer = peers_[member.member_id];
      check_peer(peer);
      if (peer.diverged) result.diverged_members.push_back(member.node_id);
      last_match = peer.last_match;
    }
    if (member.type == MemberType::voter) voter_hashes.push_back(last_match);
  }
  std::ranges::sort(voter_hashes, std::ranges::greater(), &IndexedHash::index);
  if (!voter_hashes.empty()) result.report.quorum_confirmed = voter_hashes[voter_hashes.size() / 2];
  result.diverged_index = diverged_index_;
  return result;
}

}  // namespace cc::consensus
