// The connections to all other nodes: which ones to keep, which nodes have connected, which are rejected. Network
// thread only.
//
// One connection to each node carries messages to it, and one from it carries its messages. While a node that needs a
// connection is connected, this node dials back. Dialing back does not count as needing a connection, so that two nodes
// that no longer need each other both disconnect.
//
// A node with a host name can come back with another IP address long before DNS has it. So it is first dialed where it
// has connected from, where it was last reached, and where other nodes reach it (decision 0052).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "store/consensus/transport/dialer.h"
#include "store/consensus/transport/network.h"
#include "store/consensus/transport/peer_address_cache.h"
#include "store/consensus/transport/peer_connection.h"
#include "store/consensus/transport/send_queues.h"
#include "store/consensus/transport/unauthenticated_connections.h"

namespace cc::consensus {

class PeerConnectionManager final : public PeerConnection::Delegate {
 public:
  // All references must stay valid, and `tasks` must have ended before this is destroyed.
  PeerConnectionManager(asio::io_context& io, TaskGroup& tasks, Dialer& dialer, SendQueues& queues,
                        UnauthenticatedConnections& unauthenticated, NodeInfo local_info, Network::Receiver& receiver,
                        std::chrono::milliseconds timeout, SynchronizedClock* clock, Path address_cache_file);
  ~PeerConnectionManager();

  void set_peers(const std::vector<Peer>& peers);
  void set_local_info(NodeInfo info);
  void reject_peer(const NodeId& node, const Error& error);
  // Serves an authenticated incoming connection until it ends.
  Task<> serve_inbound(std::unique_ptr<SecureChannel> channel, std::string remote_address);

  // The hello for that node, which may contain a refusal.
  Hello make_hello(const NodeId& node) const;
  Result<> validate_hello(const Hello& remote) const;
  IpAddresses candidate_ips(const Peer& peer) const;  // DialTarget::candidate_ips

  void send_queued();
  void tick(SteadyTime now);  // called regularly: sends pings, closes silent connections
  void stop();                // the tasks end

 private:
  struct OutboundPeer;

  // PeerConnection::Delegate
  void on_message(PeerConnection& connection, std::string message) override;
  void on_partial_message(PeerConnection& connection) override;
  Result<> on_hello_changed(PeerConnection& connection) override;
  void on_rejected(PeerConnection& connection, const Error& error) override;

  void dial(const Peer& peer, bool is_configured);
  void disconnect(const NodeId& node);
  void update_dial_back(const NodeId& node);  // decides whether to dial back
  void broadcast_hello();
  void redial_now(const NodeId& node);
  Task<> run_dial_loop(std::shared_ptr<OutboundPeer> outbound);
  Task<bool> run_connection(std::shared_ptr<OutboundPeer> outbound, std::unique_ptr<SecureChannel> channel,
                            Hello sent_hello);
  std::optional<asio::ip::address> find_source_ip(const Peer& peer) const;
  void cache_address(OutboundPeer& outbound);
  bool report_dial_failure(OutboundPeer& outbound, const Error& error);
  void report_if_exited(OutboundPeer& outbound, SteadyTime now);
  Task<bool> is_node_id_taken(NodeId node, std::string process_id);
  bool is_cluster_mismatch(const NodeInfo& remote) const;
  void report_cluster_mismatch(const NodeInfo& remote);
  bool has_other_process(const NodeId& node, std::string_view process_id, SteadyTime active_since);
  Error node_id_taken_error(const Hello& remote);

  asio::io_context& io_;
  TaskGroup& tasks_;
  Dialer& dialer_;
  SendQueues& queues_;
  UnauthenticatedConnections& unauthenticated_;
  NodeInfo local_info_;
  Network::Receiver& receiver_;
  const std::chrono::milliseconds timeout_;
  SynchronizedClock* const clock_;
  const std::string process_id_;
  PeerAddressCache address_cache_;
  bool stopping_ = false;
  SteadyTime last_ping_at_{};
  std::map<NodeId, std::shared_ptr<OutboundPeer>> outbound_peers_;
  std::map<NodeId, std::shared_ptr<PeerConnection>> inbound_connections_;
};

}  // namespace cc::consensus
