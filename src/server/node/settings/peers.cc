#include "server/node/settings/peers.h"

#include <algorithm>
#include <set>
#include <string>

#include <fnmatch.h>

#include "base/system/host_port.h"
#include "base/text/text.h"
#include "model/types.h"
#include "server/node/settings/errors.h"
#include "store/consensus/errors.h"

namespace cc::node {

Result<> validate_host_port(std::string_view host_port) {
  TRY(const HostAndPort address, parse_host_and_port(host_port));
  if (address.port == 0) return fail(errors::RaftAddressNeedsPort{.text = host_port});
  return {};
}

Result<std::vector<consensus::Peer>> parse_peers(std::string_view text, const NodeId& self) {
  std::vector<consensus::Peer> peers;
  if (trim(text).empty()) return peers;
  for (const std::string_view part : split(text, ',')) {
    const std::string_view member = trim(part);
    const std::size_t at = member.find('@');
    if (at == std::string_view::npos || !validate_host_port(member.substr(at + 1))) {
      return fail(errors::RaftPeerMalformed{.text = member});
    }
    TRY(const NodeId id, NodeId::parse(member.substr(0, at), "raft.peers: a node_id"));
    const std::string_view address = member.substr(at + 1);
    for (const auto& peer : peers) {
      if (peer.id == id) return fail(errors::RaftPeerGivenTwice{.node = id.text()});
      if (peer.address == address) {
        return fail(errors::RaftPeersShareAddress{.first = peer.id.text(), .second = id.text(), .address = address});
      }
    }
    peers.push_back({.id = id, .address = std::string(address)});
  }
  if (std::ranges::find(peers, self, &consensus::Peer::id) == peers.end()) {
    return fail(errors::RaftPeersMissingThisNode{.node = self.text()});
  }
  return peers;
}

bool matches_node_pattern(std::string_view patterns, const NodeId& node) {
  return std::ranges::any_of(split(patterns, ','), [&](std::string_view pattern) {
    return ::fnmatch(std::string(trim(pattern)).c_str(), node.text().c_str(), 0) == 0;
  });
}

Result<> validate_observer_environments(std::string_view setting_value) {
  for (const std::string_view part : split(setting_value, ';')) {
    if (trim(part).empty()) continue;
    const auto sides = split(part, '=');
    if (sides.size() != 2 || trim(sides[0]).empty())
      return fail(errors::ObserverEnvironmentsMalformed{.text = trim(part)});
    for (const std::string_view environment : split(sides[1], ','))
      TRYV(validate_name(trim(environment), "environment"));
  }
  return {};
}

std::vector<std::string> parse_observer_environments(std::string_view setting_value, const NodeId& node) {
  std::set<std::string> found;
  for (const std::string_view part : split(setting_value, ';')) {
    const auto sides = split(part, '=');
    if (sides.size() != 2 || !matches_node_pattern(sides[0], node)) continue;
    for (const std::string_view environment : split(sides[1], ','))
      found.emplace(trim(environment));
  }
  return {found.begin(), found.end()};
}

}  // namespace cc::node
