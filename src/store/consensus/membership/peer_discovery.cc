#include "store/consensus/membership/peer_discovery.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "store/consensus/logger.h"
#include "store/consensus/membership/bootstrap.h"
#include "store/consensus/membership/errors.h"
#include "store/consensus/membership/quorum_loss.h"

namespace cc::consensus {

namespace {

// The code of the leader's message to a removed node; no other message uses it.
constexpr Code kRemovedCode = Code::unauthenticated;

}  // namespace

Result<> PeerDiscovery::on_hello(const NodeInfo& info) {
  disconnected_nodes_.erase(info.node_id);
  if (auto registered = restore_registry_.register_peer(info); !registered) {
    known_peers_.erase(info.node_id);
    return registered;
  }
  if (const NodeInfo* const before = find_peer_info(info.node_id); before != nullptr && before->address != info.address)
    nodes_with_new_address_.insert(info.node_id);
  known_peers_[info.node_id] = info;
  return {};
}

bool PeerDiscovery::on_rejected_by_peer(const Peer& peer, const Error& error, const RaftNode* raft) {
  if (error.code == kRemovedCode) {
    if (!std::exchange(removed_, true)) kLog.error("this node was removed from its cluster", {{"reason", error}});
    return false;
  }
  kLog.error("this node and another one refuse each other",
             {{"node", peer.id.text()}, {"address", peer.address}, {"reason", error}});
  rejections_.record_rejection(peer, error);
  if (raft == nullptr) return false;
  const bool has_leader = !raft->is_log_empty() && !raft->is_sole_voter() && !raft->has_lost_leader_contact();
  return !has_leader && rejections_.is_rejected_by_majority(raft->is_log_empty());
}

bool PeerDiscovery::has_connected(MemberId member) {
  return !is_placeholder_member_id(member) || restore_registry_.find_restore_id(member) != 0;
}

void PeerDiscovery::reconcile_members(RaftNode& raft) {
  if (raft.is_log_empty()) return;
  const bool is_leader = raft.role() == Role::leader && !raft.has_pending_membership_change();
  for (const Member& member : raft.members().items) {
    const bool self = member.member_id == self_;
    const NodeInfo* const info = find_peer_info(member.node_id);
    if (!self && info == nullptr) continue;
    if (!self && !disconnected_nodes_.contains(member.node_id) && info->member_id != member.member_id) {
      if (info->bootstrapped && has_connected(member.member_id)) continue;  // reject_replaced_members()
      const NodeId node = member.node_id;
      if (!raft.replace_member_id(node, info->member_id)) continue;  // the leader has just been elected
      kLog.info("a node has a new data directory, and is catching up", {{"node", node.text()}});
      return;
    }
    if (const std::string& site = self ? options_.site : info->site; is_leader && site != member.site) {
      const NodeId node = member.node_id;
      if (!raft.propose_site_change(node, site)) continue;  // it has just been elected
      kLog.info("recorded the site of a node", {{"node", node.text()}, {"site", site}});
      return;
    }
    const std::string& address = self ? options_.advertise_address : info->address;
    if (address == member.address) nodes_with_new_address_.erase(member.node_id);
    if (!is_leader || address == member.address) continue;
    // An operator may have added the node under another address that works.
    if (!self && raft.is_reachable(member.node_id) && !nodes_with_new_address_.contains(member.node_id)) continue;
    const MembershipChange correction{
        .kind = MembershipChange::Kind::update_address, .node_id = member.node_id, .address = address};
    const std::string old_address = member.address;
    if (!raft.propose_membership_change(correction))
      continue;  // it has just been elected; or the address is another node's
    kLog.warn("the address of a node has changed",
              {{"node", correction.node_id.text()}, {"address", correction.address}, {"was", old_address}});
    return;
  }
}

// Only the leader rejects, because a follower may not know about the new directory yet.
void PeerDiscovery::reject_replaced_members(Network& network, const RaftNode& raft) {
  if (raft.role() != Role::leader || raft.has_pending_membership_change()) return replaced_at_.clear();
  const SteadyTime now = clock_.now();
  for (const Member& member : raft.members().items) {
    const NodeInfo* const info = find_peer_info(member.node_id);
    const bool replaced = info != nullptr && info->bootstrapped && info->member_id != member.member_id &&
                          !disconnected_nodes_.contains(member.node_id) && has_connected(member.member_id);
    if (!replaced || member.member_id == self_) {
      replaced_at_.erase(member.node_id);
      continue;
    }
    const SteadyTime since = replaced_at_.emplace(member.node_id, now).first->second;
    if (now - since < 2 * options_.election_timeout) continue;
    replaced_at_.erase(member.node_id);
    network.reject_peer(member.node_id, errors::NodeReplacedInCluster{.node = member.node_id.text()});
  }
}

// A removed node still knows the others, and reconnects. A node that is about to join has no log yet.
void PeerDiscovery::reject_removed_members(Network& network, const RaftNode& raft) {
  constexpr std::chrono::seconds kNoticeInterval{20};
  if (raft.role() != Role::leader || raft.has_pending_membership_change()) return removal_notice_at_.clear();
  const SteadyTime now = clock_.now();
  for (const auto& [node, info] : known_peers_) {
    if (!info.bootstrapped || disconnected_nodes_.contains(node) || raft.members().find_by_node_id(node) != nullptr)
      continue;
    SteadyTime& next = removal_notice_at_.emplace(node, now + 2 * options_.election_timeout).first->second;
    if (now < next) continue;
    next = now + kNoticeInterval;
    network.reject_peer(
        node,
        {kRemovedCode, fmt::format("node {} was removed from the cluster: stop it. To use it again remove its data "
                                   "directory, and add it with: config-center cluster add",
                                   node)});
  }
}

// Nodes without a log do not know the members, so the survivors tell them.
void PeerDiscovery::detect_quorum_loss(const RaftNode& raft) {
  constexpr std::chrono::minutes kLogInterval{1};
  survivor_info_.reset();
  removed_ = removed_ && raft.has_lost_leader_contact();  // it may have been added again
  if (!raft.has_lost_leader_contact() || removed_) return quorum_loss_error_.reset();
  std::vector<NodeInfo> survivors;
  if (raft.is_bootstrapped()) {
    if (!has_lost_quorum(raft.members(), known_peers_)) return quorum_loss_error_.reset();  // whatever others claim
    survivor_info_ = QuorumLossSurvivor{.is_voter = raft.members().is_voter(self_),
                                        .last_entry = {.term = raft.last_term(), .index = raft.last_index()}};
    survivors.push_back(local_info(&raft));
  }
  // Include disconnected survivors: an older log must not be recommended while the best one restarts.
  for (const auto& [node, info] : known_peers_) {
    if (info.quorum_loss_survivor) survivors.push_back(info);
  }
  if (survivors.empty()) return quorum_loss_error_.reset();
  Error error = quorum_loss_error(survivors);
  const SteadyTime now = clock_.now();
  if (!quorum_loss_error_ || quorum_loss_error_->message != error.message ||
      now - quorum_loss_logged_at_ >= kLogInterval) {
    kLog.error("the cluster has lost its majority", {{"reason", error}});
    quorum_loss_logged_at_ = now;
  }
  quorum_loss_error_ = std::move(error);
}

void PeerDiscovery::update_connections(Network& network, const RaftNode& raft) {
  NodeInfo current = local_info(&raft);
  if (current.bootstrapped != sent_info_.bootstrapped || current.cluster_id != sent_info_.cluster_id ||
      current.initial_member_ids != sent_info_.initial_member_ids ||
      current.command_versions != sent_info_.command_versions || current.needs_snapshot != sent_info_.needs_snapshot ||
      current.first_log_index != sent_info_.first_log_index ||
      current.quorum_loss_survivor != sent_info_.quorum_loss_survivor) {
    sent_info_ = current;
    network.set_local_info(std::move(current));
  }
  std::vector<Peer> peers;
  const auto add = [&](const NodeId& id, const std::string& address) {
    if (id != options_.node_id && std::ranges::find(peers, id, &Peer::id) == peers.end())
      peers.push_back({.id = id, .address = address});
  };
  for (const Member& member : raft.members().items)
    add(member.node_id, member.address);
  if (raft.members().empty()) {
    for (const Peer& peer : options_.initial_peers)
      add(peer.id, peer.address);
  }
  if (peers == dialed_peers_) return;
  dialed_peers_ = peers;
  rejections_.set_peers(options_.initial_peers.empty() ? peers : options_.initial_peers, options_.node_id);
  network.set_peers(std::move(peers));
}

const NodeInfo* PeerDiscovery::find_peer_info(const NodeId& node) const {
  const auto it = known_peers_.find(node);
  return it == known_peers_.end() ? nullptr : &it->second;
}

bool PeerDiscovery::can_reach_quorum(const MemberList& members) const {
  const auto counts = [this](const Member& member) {
    if (member.type != MemberType::voter) return false;
    if (member.member_id == self_) return true;
    const NodeInfo* const info = find_peer_info(member.node_id);
    return info != nullptr && info->member_id == member.member_id && !disconnected_nodes_.contains(member.node_id);
  };
  return std::cmp_greater_equal(std::ranges::count_if(members.items, counts), members.quorum_size());
}

NodeId PeerDiscovery::find_node_id(MemberId member) const {
  for (const auto& [node, info] : known_peers_) {
    if (info.member_id == member) return node;
  }
  return {};
}

bool PeerDiscovery::can_reach_voter(const MemberList& members) const {
  return std::ranges::any_of(members.items, [this](const Member& member) {
    return member.type == MemberType::voter && known_peers_.contains(member.node_id) &&
           !disconnected_nodes_.contains(member.node_id);
  });
}

std::uint64_t PeerDiscovery::max_common_command_version(const MemberList& members, std::uint64_t local_version) const {
  std::uint64_t lowest = local_version;
  for (const Member& member : members.items) {
    if (member.member_id == self_) continue;
    const NodeInfo* const info = find_peer_info(member.node_id);
    if (info == nullptr || disconnected_nodes_.contains(member.node_id)) return 0;
    lowest = std::min(lowest, info->command_versions.max_supported);
  }
  return lowest;
}

std::string_view PeerDiscovery::find_encryption_public_key(const NodeId& node) const {
  if (node == options_.node_id) return options_.encryption_public_key;
  const NodeInfo* const info = find_peer_info(node);
  return info == nullptr || disconnected_nodes_.contains(node) ? std::string_view() : info->encryption_public_key;
}

NodeInfo PeerDiscovery::local_info(const RaftNode* raft) {
  NodeInfo out{.node_id = options_.node_id,
               .member_id = self_,
               .restore_id = restore_registry_.find_restore_id(self_),
               .address = options_.advertise_address,
               .site = options_.site,
               .cluster_id = state_machine_.cluster_id(),
               .command_versions = state_machine_.command_versions(),
               .encryption_public_key = options_.encryption_public_key};
  out.observer_only = options_.observer_only;
  out.needs_snapshot = raft != nullptr && raft->needs_snapshot();
  if (out.needs_snapshot) out.first_log_index = raft->first_index();
  out.bootstrapped = raft != nullptr && raft->is_bootstrapped();
  out.quorum_loss_survivor = survivor_info_;
  if (out.bootstrapped) return out;
  out.join_as = options_.join_as;
  out.restoring = options_.restore_from_backup;
  const MemberList initial_members = evaluate_bootstrap(options_, self_, known_peers_).members;
  out.initial_members_text = format_members(initial_members);
  out.initial_member_ids = member_ids(initial_members);
  return out;
}

}  // namespace cc::consensus
