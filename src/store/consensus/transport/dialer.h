// Connects to other nodes. Network thread only.
#pragma once

#include <future>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "base/async/task.h"
#include "store/consensus/log.h"
#include "store/consensus/transport/secure_channel.h"

namespace cc::consensus {

using IpAddresses = std::vector<asio::ip::address>;

// A node to connect to. Must exist until dial() has ended.
struct DialTarget {
  explicit DialTarget(Peer target_peer) : peer(std::move(target_peer)) {}
  void cancel_dial();  // ends a running dial() now

  const Peer peer;
  // Set by the caller; used only if the node has a host name:
  IpAddresses candidate_ips;          // where it may be; tried before its name is resolved
  bool try_headless_service = false;  // last, try all addresses of headless_service_name()
  bool interrupted = false;           // the running dial() tries no further address

  // Set by dial():
  asio::ip::address current_ip;  // the current or last address
  NodeSocket* node_socket = nullptr;
  bool in_handshake = false;  // the running dial() has its TCP connection
  std::map<std::string, std::future<Result<IpAddresses>>> dns_lookups_by_host;  // unfinished ones, by host name
};

class Dialer {
 public:
  using DialResult = Result<std::unique_ptr<SecureChannel>>;

  // `tls` may be replaced later. All references must stay valid.
  Dialer(asio::io_context& io, NodeSocketRegistry& node_sockets, const TlsContextPtr& tls, std::string secret,
         std::chrono::milliseconds timeout);

  // Tries one address after the other, until the node accepts. Otherwise returns the outcome at an address of its name,
  // which may be a channel with a refusal or to another node. unavailable, timeout: the node was not reached. Other
  // errors: the node rejects this one. Messages are whole sentences.
  Task<DialResult> dial(DialTarget& target, ConnectionPurpose purpose, Hello hello);

 private:
  struct Attempt;

  Task<DialResult> dial_by_name(Attempt& attempt, std::string host);
  Task<bool> try_addresses(Attempt& attempt, IpAddresses addresses);
  Task<DialResult> try_address(Attempt& attempt, asio::ip::address address);
  Task<Result<IpAddresses>> resolve(DialTarget& target, std::string host);

  asio::io_context& io_;
  NodeSocketRegistry& node_sockets_;
  const TlsContextPtr& tls_;
  const std::string secret_;
  const std::chrono::milliseconds timeout_;
};

bool has_host_name(const Peer& peer);  // false: its address has an IP address

// The headless Service in the name of a pod of a StatefulSet: "peers" for "node-0.peers", "peers.shop.svc" for
// "node-0.peers.shop.svc". Empty for other names.
std::string_view headless_service_name(std::string_view host);

// "node 2 at 10.0.0.2:7848"
LocalizedMessage describe_peer(const Peer& peer);

}  // namespace cc::consensus
