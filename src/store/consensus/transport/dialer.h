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

// A node to connect to, and the state of the attempt. Must outlive the dial() that uses it.
struct DialTarget {
  explicit DialTarget(Peer target_peer) : peer(std::move(target_peer)) {}
  void cancel_dial();  // ends a running dial() now

  const Peer peer;
  // Set by the caller; used only if the node has a host name:
  IpAddresses candidate_ips;          // Tried before the name is resolved.
  bool try_headless_service = false;  // As a last resort, try all addresses of headless_service_name().
  bool interrupted = false;           // the running dial() tries no further address

  // Set by dial():
  asio::ip::address current_ip;  // the current or last address
  NodeSocket* node_socket = nullptr;
  bool in_handshake = false;  // the running dial() has its TCP connection
  std::map<std::string, std::future<Result<IpAddresses>>> dns_lookups_by_host;  // Unfinished lookups.
};

class Dialer {
 public:
  using DialResult = Result<std::unique_ptr<SecureChannel>>;

  // All references must outlive the dialer. `tls` is read for each connection, so the caller can replace the context.
  Dialer(asio::io_context& io, NodeSocketRegistry& node_sockets, const TlsContextPtr& tls, std::string secret,
         std::chrono::milliseconds timeout);

  // Tries each address in turn until the node accepts. If none does, returns the outcome for an address that its name
  // resolves to. That can be a channel whose hello has a rejection or names another node, so the caller must check.
  //
  // Fails with `unavailable` or `timeout` if the node was not reached; other errors mean that it rejects this one.
  // Error messages are complete sentences.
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

bool has_host_name(const Peer& peer);  // False if the host is an IP literal.

// Returns the headless Service in the name of a Kubernetes StatefulSet pod: "peers" for "node-0.peers", and
// "peers.shop.svc" for "node-0.peers.shop.svc". Returns "" for other names.
std::string_view headless_service_name(std::string_view host);

// Returns text such as "node 2 at 10.0.0.2:7848".
LocalizedMessage describe_peer(const Peer& peer);

}  // namespace cc::consensus
