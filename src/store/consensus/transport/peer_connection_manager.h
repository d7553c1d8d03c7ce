// Dials, accepts and rejects the message connections to all peers. Network thread only.
//
// Each pair of nodes has one connection per direction. If a peer connects because it has this node in its peer list,
// this node dials back. A dial-back does not trigger one in return, so two nodes that no longer list each other both
// disconnect.
//
// A peer with a host name can return with a new IP address long before DNS knows it. So it is first dialed at the
// address it connected from, the one where it was last reached, and those that other nodes report (decision 0052).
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
  // All references must outlive this object, and `tasks` must finish before it is destroyed.
  PeerConnectionManager(asio::io_context& io, TaskGroup& tasks, Dialer& dialer, SendQueues& queues,
                        UnauthenticatedConnections& unauthenticated, NodeInfo local_info, Network::Receiver& receiver,
                        std::chrono::milliseconds connection_timeout, SynchronizedClock* clock,
                        Path address_cache_file);
  ~PeerConnectionManager();

  // These three implement the Network methods of the same names.
  void set_peers(const std::vector<Peer>& peers);
  void set_local_info(NodeInfo info);
  void reject_peer(const NodeId& node, const Error& error);
  // Serves an authenticated incoming connection until it ends.
  Task<> serve_inbound(std::unique_ptr<SecureChannel> channel, std::string remote_address);

  // Builds the hello to send to `node`. The caller may add a rejection.
  Hello make_hello(const NodeId& node) const;
  // Fails if the peer has this node's ID, belongs to another cluster, or has an incompatible command version.
  Result<> validate_hello(const Hello& peer_hello) const;
  IpAddresses candidate_ips(const Peer& peer) const;  // DialTarget::candidate_ips

  void send_queued_messages();  // Wakes the send loops of the outbound connections.
  void tick(SteadyTime now);    // called regularly: sends pings, closes silent connections
  void stop();                  // Cancels dialing, so that the tasks can finish.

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
  const std::chrono::milliseconds connection_timeout_;
  SynchronizedClock* const clock_;
  const std::string process_id_;
  PeerAddressCache address_cache_;
  bool stopping_ = false;
  SteadyTime last_ping_at_{};
  std::map<NodeId, std::shared_ptr<OutboundPeer>> outbound_peers_;
  std::map<NodeId, std::shared_ptr<PeerConnection>> inbound_connections_;
};

}  // namespace cc::consensus
