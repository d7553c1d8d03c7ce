#include "store/consensus/membership/peer_discovery.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "store/consensus/logger.h"
#include "store/consensus/membership/bootstrap.h"
#include "store/consensus/membership/errors.h"
#include "store/consensus/membership/survivors.h"

namespace cc::consensus {

namespace {

// The code of the leader's message to a removed node; no other message uses it.
constexpr Code kRemoved = Code::unauthenticated;

}  // namespace

Result<> PeerDiscovery::hello_received(const NodeInfo& info) {
  lost_.erase(info.node);
  if (auto known = duplicate_restores_.meet(info); !known) {
    met_.erase(info.node);
    return known;
  }
  if (const NodeInfo* const before = info_of(info.node); before != nullptr && before->address != info.address)
    moved_.insert(info.node);
  met_[info.node] = info;
  return {};
}

bool PeerDiscovery::refused(const Peer& by, const Error& why, const RaftNode* raft) {
  if (why.code == kRemoved) {
    if (!std::exchange(removed_, true)) log.error("this node was removed from its cluster", {{"reason", why}});
    return false;
  }
  log.error("this node and another one refuse each other",
            {{"node", by.id.text()}, {"address", by.address}, {"reason", why}});
  rejections_.refused(by, why);
  if (raft == nullptr) return false;
  const bool at_home = !raft->empty() && !raft->only_voter() && !raft->stale();
  return !at_home && rejections_.majority_rejects(raft->empty());
}

bool PeerDiscovery::has_connected(MemberId member) {
  return !is_placeholder(member) || duplicate_restores_.number_of(member) != 0;
}

void PeerDiscovery::correct_members(RaftNode& raft) {
  if (raft.empty()) return;
  const bool leads = raft.role() == Role::leader && !raft.change_pending();
  for (const Member& member : raft.members().all) {
    const bool self = member.id == self_;
    const NodeInfo* const info = info_of(member.node);
    if (!self && info == nullptr) continue;
    if (!self && !lost_.contains(member.node) && info->member != member.id) {
      if (info->formed && has_connected(member.id)) continue;  // refuse_replaced()
      const NodeId node = member.node;
      if (!raft.replace_folder(node, info->member)) continue;  // the leader has just been elected
      log.info("a node has a new data folder, and is catching up", {{"node", node.text()}});
      return;
    }
    if (const std::string& site = self ? options_.site : info->site; leads && site != member.site) {
      const NodeId node = member.node;
      if (!raft.set_site(node, site)) continue;  // it has just been elected
      log.info("recorded the site of a node", {{"node", node.text()}, {"site", site}});
      return;
    }
    const std::string& address = self ? options_.address : info->address;
    if (address == member.address) moved_.erase(member.node);
    if (!leads || address == member.address) continue;
    // An operator may have added the node under another address that works.
    if (!self && raft.is_reachable(member.node) && !moved_.contains(member.node)) continue;
    const Change correction{.kind = Change::Kind::readdress, .node = member.node, .address = address};
    const std::string was = member.address;
    if (!raft.change(correction)) continue;  // it has just been elected; or the address is another node's
    log.warn("the address of a node has changed",
             {{"node", correction.node.text()}, {"address", correction.address}, {"was", was}});
    return;
  }
}

// Only the leader does: followers may not know the new folder yet.
void PeerDiscovery::refuse_replaced(Network& network, const RaftNode& raft) {
  if (raft.role() != Role::leader || raft.change_pending()) return replaced_.clear();
  const Mono now = clock_.now();
  for (const Member& member : raft.members().all) {
    const NodeInfo* const info = info_of(member.node);
    const bool replaced = info != nullptr && info->formed && info->member != member.id &&
                          !lost_.contains(member.node) && has_connected(member.id);
    if (!replaced || member.id == self_) {
      replaced_.erase(member.node);
      continue;
    }
    const Mono since = replaced_.emplace(member.node, now).first->second;
    if (now - since < 2 * options_.election_timeout) continue;
    replaced_.erase(member.node);
    network.refuse(member.node, errors::NodeReplacedInCluster{.node = member.node.text()});
  }
}

// A removed node still knows the others, and reconnects. A node that is about to join has no log yet.
void PeerDiscovery::refuse_removed(Network& network, const RaftNode& raft) {
  constexpr std::chrono::seconds kTellAgain{20};
  if (raft.role() != Role::leader || raft.change_pending()) return tell_removed_.clear();
  const Mono now = clock_.now();
  for (const auto& [node, info] : met_) {
    if (!info.formed || lost_.contains(node) || raft.members().find_node(node) != nullptr) continue;
    Mono& next = tell_removed_.emplace(node, now + 2 * options_.election_timeout).first->second;
    if (now < next) continue;
    next = now + kTellAgain;
    network.refuse(
        node, {kRemoved, fmt::format("node {} was removed from the cluster: stop it. To use it again remove its data "
                                     "folder, and add it with: config-center cluster add",
                                     node)});
  }
}

// Nodes without a log do not know the members, so the survivors tell them.
void PeerDiscovery::check_majority(const RaftNode& raft) {
  constexpr std::chrono::minutes kLogAgain{1};
  survivor_.reset();
  removed_ = removed_ && raft.stale();  // it may have been added again
  if (!raft.stale() || removed_) return majority_lost_.reset();
  std::vector<NodeInfo> survivors;
  if (raft.formed()) {
    if (!has_lost_majority(raft.members(), met_)) return majority_lost_.reset();  // whatever others claim
    survivor_ = Survivor{.votes = raft.members().votes(self_), .end = {.term = raft.last_term(), .index = raft.last()}};
    survivors.push_back(info(&raft));
  }
  // Also those that are not connected now: while the best one restarts, an older log must not be named.
  for (const auto& [node, info] : met_) {
    if (info.survivor) survivors.push_back(info);
  }
  if (survivors.empty()) return majority_lost_.reset();
  Error why = advise_recovery(survivors);
  const Mono now = clock_.now();
  if (!majority_lost_ || majority_lost_->message != why.message || now - majority_lost_logged_ >= kLogAgain) {
    log.error("the cluster has lost its majority", {{"reason", why}});
    majority_lost_logged_ = now;
  }
  majority_lost_ = std::move(why);
}

void PeerDiscovery::connect(Network& network, const RaftNode& raft) {
  NodeInfo now = info(&raft);
  if (now.formed != sent_info_.formed || now.group != sent_info_.group || now.founder_ids != sent_info_.founder_ids ||
      now.versions != sent_info_.versions || now.lacks_state != sent_info_.lacks_state ||
      now.first_entry != sent_info_.first_entry || now.survivor != sent_info_.survivor) {
    sent_info_ = now;
    network.set_info(std::move(now));
  }
  std::vector<Peer> others;
  const auto add = [&](const NodeId& id, const std::string& address) {
    if (id != options_.node_id && std::ranges::find(others, id, &Peer::id) == others.end())
      others.push_back({.id = id, .address = address});
  };
  for (const Member& member : raft.members().all)
    add(member.node, member.address);
  if (raft.members().empty()) {
    for (const Peer& peer : options_.peers)
      add(peer.id, peer.address);
  }
  if (others == connected_to_) return;
  connected_to_ = others;
  rejections_.set_peers(options_.peers.empty() ? others : options_.peers, options_.node_id);
  network.connect_to(std::move(others));
}

const NodeInfo* PeerDiscovery::info_of(const NodeId& node) const {
  const auto met = met_.find(node);
  return met == met_.end() ? nullptr : &met->second;
}

bool PeerDiscovery::reaches_majority(const Members& members) const {
  const auto counts = [this](const Member& member) {
    if (member.membership != Membership::voter) return false;
    if (member.id == self_) return true;
    const NodeInfo* const info = info_of(member.node);
    return info != nullptr && info->member == member.id && !lost_.contains(member.node);
  };
  return std::cmp_greater_equal(std::ranges::count_if(members.all, counts), members.majority());
}

NodeId PeerDiscovery::node_of(MemberId member) const {
  for (const auto& [node, info] : met_) {
    if (info.member == member) return node;
  }
  return {};
}

bool PeerDiscovery::reaches_voter(const Members& members) const {
  return std::ranges::any_of(members.all, [this](const Member& member) {
    return member.membership == Membership::voter && met_.contains(member.node) && !lost_.contains(member.node);
  });
}

std::uint64_t PeerDiscovery::version_known_by_all(const Members& members, std::uint64_t own) const {
  std::uint64_t lowest = own;
  for (const Member& member : members.all) {
    if (member.id == self_) continue;
    const NodeInfo* const info = info_of(member.node);
    if (info == nullptr || lost_.contains(member.node)) return 0;
    lowest = std::min(lowest, info->versions.known);
  }
  return lowest;
}

std::string_view PeerDiscovery::settings_id_of(const NodeId& node) const {
  if (node == options_.node_id) return options_.settings_id;
  const NodeInfo* const info = info_of(node);
  return info == nullptr || lost_.contains(node) ? std::string_view() : info->settings_id;
}

NodeInfo PeerDiscovery::info(const RaftNode* raft) {
  NodeInfo out{.node = options_.node_id,
               .member = self_,
               .restored = duplicate_restores_.number_of(self_),
               .address = options_.address,
               .site = options_.site,
               .group = machine_.group(),
               .versions = machine_.versions(),
               .settings_id = options_.settings_id};
  out.observer_only = options_.observer_only;
  out.lacks_state = raft != nullptr && raft->lacks_state();
  if (out.lacks_state) out.first_entry = raft->first();
  out.formed = raft != nullptr && raft->formed();
  out.survivor = survivor_;
  if (out.formed) return out;
  out.join_as = options_.join_as;
  out.restores = options_.restore;
  const Members founders = check_bootstrap(options_, self_, met_).members;
  out.founders = names_of(founders);
  out.founder_ids = ids_of(founders);
  return out;
}

}  // namespace cc::consensus
