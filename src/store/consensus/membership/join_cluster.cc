// How a node joins: without a log, it waits for a cluster or forms a new one. The leader adds it, and gives it a vote
// once it has caught up.
#include <algorithm>

#include "store/consensus/logger.h"
#include "store/consensus/membership/bootstrap.h"
#include "store/consensus/membership/peer_discovery.h"
#include "store/consensus/raft_entry.h"
#include "store/consensus/raft_node.h"

namespace cc::consensus {
namespace {

// If this node belonged to a cluster before losing its directory, that cluster connects within this time, because nodes
// redial every second.
constexpr std::chrono::milliseconds kBootstrapGracePeriod{2500};

constexpr Index kMaxPromotionLag = 1024;  // maximum number of missing entries of a node that becomes a voter

}  // namespace

Result<> PeerDiscovery::bootstrap_or_join(RaftNode& raft) {
  const BootstrapStatus bootstrap = evaluate_bootstrap(options_, self_, known_peers_);
  const bool immediately = options_.initial_peers.size() > 1 && !options_.restore_from_backup;
  const bool is_new = bootstrap.can_bootstrap && (immediately || clock_.now() - started_at_ >= kBootstrapGracePeriod);
  can_restore_ = is_new && options_.restore_from_backup && bootstrap.members.items.front().node_id == options_.node_id;
  if (is_new && !options_.restore_from_backup) {
    TRYV(raft.bootstrap(bootstrap.members));
    kLog.info("forming a cluster", {{"nodes", bootstrap.members.items.size()}});
    return {};
  }
  if (bootstrap.wait_reason != bootstrap_wait_reason_) {
    bootstrap_wait_reason_ = bootstrap.wait_reason;
    kLog.info("waiting", {{"for", bootstrap_wait_reason_}});
  }
  return {};
}

std::vector<Status::JoinRequest> PeerDiscovery::join_requests(const MemberList& members) const {
  std::vector<Status::JoinRequest> requests;
  for (const auto& [node, info] : known_peers_) {
    if (!info.join_as || info.bootstrapped || disconnected_nodes_.contains(node) ||
        members.find_by_node_id(node) != nullptr)
      continue;
    requests.push_back(
        {.id = node, .address = info.address, .member_type = *info.join_as, .can_vote = !info.observer_only});
  }
  return requests;
}

// Adds listed members that raft-rs does not know yet, and promotes joining members that have caught up.
void RaftNode::reconcile_voters() {
  if (has_pending_membership_change()) return;
  for (const Member& member : members_.items) {
    cc_progress progress{};
    if (!cc_raft_progress(raft_.get(), member.member_id, &progress)) {
      const cc_conf_change add_learner{.kind = CC_ADD_LEARNER, .id = member.member_id};
      pending_change_index_ =
          cc_raft_propose_conf_change(raft_.get(), &add_learner, 1, to_ffi_bytes(members_.encode()));
      return process_ready();
    }
    // A log longer than ours is not from this cluster: that node was restored on its own.
    const bool caught_up = is_recently_active(member.member_id) && !progress.snapshot &&
                           progress.match <= status_.last && progress.match + kMaxPromotionLag >= status_.last;
    if (member.type != MemberType::joining || member.member_id == self_ || !caught_up || !status_.has_committed_in_term)
      continue;
    if (!delegate_.can_vote(member.node_id)) continue;
    MemberList next = members_;
    std::ranges::find(next.items, member.member_id, &Member::member_id)->type = MemberType::voter;
    if (propose_members(next)) return;
  }
}

}  // namespace cc::consensus
