// Connects to other nodes. Network thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "base/async/task.h"
#include "store/consensus/log.h"
#include "store/consensus/transport/secure_channel.h"

namespace cc::consensus {

// A node to connect to, with the results of earlier attempts. Must exist until dial() has ended.
struct DialTarget {
  explicit DialTarget(Peer peer_) : peer(std::move(peer_)) {}
  void cancel_dial();  // cancels a running dial()

  const Peer peer;
  std::vector<asio::ip::tcp::endpoint> endpoints;  // the resolved addresses of its host name
  std::size_t next = 0;  // the next endpoint to try; after the last one the name is resolved again
  std::shared_ptr<asio::ip::tcp::resolver> looking_up;
  std::optional<asio::ip::address> instead;  // the next attempt uses this address instead of the host name
  NodeSocket* node_socket = nullptr;
  bool in_handshake = false;  // the running dial() has its TCP connection
};

class Dialer {
 public:
  // `tls` may be replaced later. All references must stay valid.
  Dialer(asio::io_context& io, NodeSockets& node_sockets, const TlsContextPtr& tls, std::string secret,
         std::chrono::milliseconds timeout);

  // unavailable, timeout: the node was not reached. Other errors: the node rejects this one. Messages are whole
  // sentences.
  Task<Result<std::unique_ptr<SecureChannel>>> dial(DialTarget& whom, Purpose purpose, Hello self);

 private:
  Task<Result<asio::ip::tcp::endpoint>> look_up(DialTarget& whom);
  Task<Result<std::unique_ptr<SecureChannel>>> try_to(DialTarget& whom, Purpose purpose, Hello self);

  asio::io_context& io_;
  NodeSockets& node_sockets_;
  const TlsContextPtr& tls_;
  const std::string secret_;
  const std::chrono::milliseconds timeout_;
};

// "node 2 at 10.0.0.2:7848"
Phrase phrase_of(const Peer& peer);

}  // namespace cc::consensus
