#include "store/consensus/membership/bootstrap.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/crypto/crypto.h"

namespace cc::consensus {

std::vector<Peer> initial_peers(const Options& options) {
  std::vector<Peer> initial_members = options.initial_peers;
  if (initial_members.empty() && !options.join_existing)
    initial_members.push_back({.id = options.node_id, .address = options.advertise_address});
  std::ranges::sort(initial_members, {}, &Peer::id);
  return initial_members;
}

std::string format_members(const std::vector<Peer>& peers) {
  std::string out;
  for (const Peer& peer : peers)
    out += fmt::format("{}{}@{}", out.empty() ? "" : ",", peer.id, peer.address);
  return out;
}

std::string format_members(const MemberList& members) {
  std::vector<Peer> peers;
  peers.reserve(members.items.size());
  for (const Member& member : members.items)
    peers.push_back({.id = member.node_id, .address = member.address});
  return format_members(peers);
}

std::vector<MemberId> member_ids(const MemberList& members) {
  std::vector<MemberId> ids;
  ids.reserve(members.items.size());
  for (const Member& member : members.items)
    ids.push_back(member.member_id);
  return ids;
}

BootstrapStatus evaluate_bootstrap(const Options& options, MemberId self,
                                   const std::map<NodeId, NodeInfo>& known_peers) {
  const std::vector<Peer> initial_members = initial_peers(options);
  const std::string names = format_members(initial_members);
  BootstrapStatus out{.cluster_exists = options.join_existing};
  for (const Peer& peer : initial_members) {
    const auto found = known_peers.find(peer.id);
    const MemberId id = peer.id == options.node_id ? self : found == known_peers.end() ? 0 : found->second.member_id;
    out.members.items.push_back({.member_id = id, .address = peer.address, .node_id = peer.id});
  }
  for (const auto& [node, info] : known_peers)
    out.cluster_exists |= info.bootstrapped;
  const std::vector<MemberId> ids = member_ids(out.members);
  std::string missing;
  for (const Member& member : out.members.items) {
    if (member.member_id == self) continue;
    const auto found = known_peers.find(member.node_id);
    std::string_view reason;
    if (found != known_peers.end()) {
      const NodeInfo& other = found->second;
      reason = other.initial_members_text != names ? ", which has other raft.peers than this node"
               : other.restoring != options.restore_from_backup
                   ? ", which differs from this node in backup.restore_from, or in whether it finds backups"
               : other.initial_member_ids != ids ? ", which is not connected to all other nodes yet"
                                                 : "";
      if (reason.empty()) continue;
    }
    missing += fmt::format("{}node {} at {}{}", missing.empty() ? "" : ", ", member.node_id, member.address, reason);
  }
  out.can_bootstrap = !out.cluster_exists && missing.empty();
  if (out.cluster_exists && options.join_as) {
    out.wait_reason = fmt::format(
        "the leader of the existing cluster, to join the cluster; if node {} is not a member, raft.admit_{}s of the "
        "voters must allow it",
        options.node_id, to_string(*options.join_as));
  } else if (out.cluster_exists) {
    out.wait_reason = fmt::format(
        "the leader of the existing cluster, to join the cluster; if node {} is not a member, add it: config-center "
        "cluster add",
        options.node_id);
  } else if (!out.can_bootstrap) {
    out.wait_reason = "all nodes of raft.peers, to form the cluster; not ready yet: " + missing;
  } else if (options.restore_from_backup) {
    out.wait_reason = fmt::format("node {}, to restore the backup", initial_members.front().id);
  }
  return out;
}

MemberList initial_members_from_backup(const Options& options, std::string_view restore_id,
                                       const Log::EntryId& last_entry) {
  const std::vector<Peer> initial_members = initial_peers(options);
  MemberList members;
  for (const Peer& peer : initial_members) {
    const std::string name = fmt::format("{} {} {} {} {}", restore_id, last_entry.term, last_entry.index,
                                         format_members(initial_members), peer.id);
    members.items.push_back(
        {.member_id = make_placeholder_member_id(hash64(name)), .address = peer.address, .node_id = peer.id});
  }
  return members;
}

}  // namespace cc::consensus
