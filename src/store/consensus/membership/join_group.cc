// How a node joins the group: the node without a log waits for a group, or forms a new one; the leader adds it, and
// gives it a vote when it has caught up.
#include <algorithm>

#include "store/consensus/logger.h"
#include "store/consensus/membership/bootstrap.h"
#include "store/consensus/membership/peer_discovery.h"
#include "store/consensus/raft_entry.h"
#include "store/consensus/raft_node.h"

namespace cc::consensus {
namespace {

// If this node belonged to a group before it lost its folder, that group connects within this time: nodes try each
// second.
constexpr std::chrono::milliseconds kUntilOthersCall{2500};

constexpr Index kCaughtUp = 1024;  // maximum number of missing entries of a node that becomes a voter

}  // namespace

Result<> PeerDiscovery::form_or_join(RaftNode& raft) {
  const Bootstrap bootstrap = check_bootstrap(options_, self_, met_);
  const bool at_once = options_.peers.size() > 1 && !options_.restore;
  const bool is_new = bootstrap.can_form && (at_once || clock_.now() - began_ >= kUntilOthersCall);
  may_restore_ = is_new && options_.restore && bootstrap.members.all.front().node == options_.node_id;
  if (is_new && !options_.restore) {
    TRYV(raft.form(bootstrap.members));
    log.info("forming a cluster", {{"nodes", bootstrap.members.all.size()}});
    return {};
  }
  if (bootstrap.waits_for != waits_for_) {
    waits_for_ = bootstrap.waits_for;
    log.info("waiting", {{"for", waits_for_}});
  }
  return {};
}

std::vector<Status::Applicant> PeerDiscovery::applicants(const Members& members) const {
  std::vector<Status::Applicant> all;
  for (const auto& [node, info] : met_) {
    if (!info.join_as || info.formed || lost_.contains(node) || members.find_node(node) != nullptr) continue;
    all.push_back({.id = node, .address = info.address, .membership = *info.join_as, .may_vote = !info.observer_only});
  }
  return all;
}

// Adds listed members that raft-rs does not know yet, and promotes joining members that have caught up.
void RaftNode::correct_voters() {
  if (change_pending()) return;
  for (const Member& member : members_.all) {
    cc_member known{};
    if (!cc_raft_member(raft_.get(), member.id, &known)) {
      const cc_change adding{.kind = CC_ADD_LEARNER, .id = member.id};
      change_ = cc_raft_change(raft_.get(), &adding, 1, view_of(members_.encode()));
      return process_ready();
    }
    // A longer log is not of this group: the node was restored alone.
    const bool caught_up = was_heard_recently(member.id) && !known.snapshot && known.match <= status_.last &&
                           known.match + kCaughtUp >= status_.last;
    if (member.membership != Membership::joining || member.id == self_ || !caught_up || !status_.reads) continue;
    if (!owner_.may_vote(member.node)) continue;
    Members next = members_;
    std::ranges::find(next.all, member.id, &Member::id)->membership = Membership::voter;
    if (propose_members(next)) return;
  }
}

}  // namespace cc::consensus
