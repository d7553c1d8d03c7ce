#include "store/consensus/membership/bootstrap.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/crypto/crypto.h"

namespace cc::consensus {

std::vector<Peer> initial_members_of(const Options& options) {
  std::vector<Peer> founders = options.peers;
  if (founders.empty() && !options.join) founders.push_back({.id = options.node_id, .address = options.address});
  std::ranges::sort(founders, {}, &Peer::id);
  return founders;
}

std::string names_of(const std::vector<Peer>& peers) {
  std::string out;
  for (const Peer& peer : peers)
    out += fmt::format("{}{}@{}", out.empty() ? "" : ",", peer.id, peer.address);
  return out;
}

std::string names_of(const Members& members) {
  std::vector<Peer> peers;
  peers.reserve(members.all.size());
  for (const Member& member : members.all)
    peers.push_back({.id = member.node, .address = member.address});
  return names_of(peers);
}

std::vector<MemberId> ids_of(const Members& members) {
  std::vector<MemberId> ids;
  ids.reserve(members.all.size());
  for (const Member& member : members.all)
    ids.push_back(member.id);
  return ids;
}

Bootstrap check_bootstrap(const Options& options, MemberId self, const std::map<NodeId, NodeInfo>& met) {
  const std::vector<Peer> founders = initial_members_of(options);
  const std::string names = names_of(founders);
  Bootstrap out{.exists = options.join};
  for (const Peer& peer : founders) {
    const auto found = met.find(peer.id);
    const MemberId id = peer.id == options.node_id ? self : found == met.end() ? 0 : found->second.member;
    out.members.all.push_back({.id = id, .address = peer.address, .node = peer.id});
  }
  for (const auto& [node, info] : met)
    out.exists |= info.formed;
  const std::vector<MemberId> ids = ids_of(out.members);
  std::string missing;
  for (const Member& member : out.members.all) {
    if (member.id == self) continue;
    const auto found = met.find(member.node);
    std::string_view why;
    if (found != met.end()) {
      const NodeInfo& other = found->second;
      why = other.founders != names             ? ", which has other raft.peers than this node"
            : other.restores != options.restore ? ", which differs from this node in backup.restore_from"
            : other.founder_ids != ids          ? ", which is not connected to all other nodes yet"
                                                : "";
      if (why.empty()) continue;
    }
    missing += fmt::format("{}node {} at {}{}", missing.empty() ? "" : ", ", member.node, member.address, why);
  }
  out.can_form = !out.exists && missing.empty();
  if (out.exists && options.join_as) {
    out.waits_for = fmt::format(
        "the leader of the existing cluster, to join the cluster; if node {} is not a member, raft.admit_{}s of the "
        "voters must allow it",
        options.node_id, to_string(*options.join_as));
  } else if (out.exists) {
    out.waits_for = fmt::format(
        "the leader of the existing cluster, to join the cluster; if node {} is not a member, add it: config-center "
        "cluster add",
        options.node_id);
  } else if (!out.can_form) {
    out.waits_for = "all nodes of raft.peers, to form the cluster; not ready yet: " + missing;
  } else if (options.restore) {
    out.waits_for = fmt::format("node {}, to restore the backup", founders.front().id);
  }
  return out;
}

Members initial_members_from_backup(const Options& options, const Log::LastEntry& end) {
  const std::vector<Peer> founders = initial_members_of(options);
  Members members;
  for (const Peer& peer : founders) {
    const std::string name = fmt::format("{} {} {} {}", end.term, end.index, names_of(founders), peer.id);
    members.all.push_back({.id = placeholder(hash64(name)), .address = peer.address, .node = peer.id});
  }
  return members;
}

}  // namespace cc::consensus
