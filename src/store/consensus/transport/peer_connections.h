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
#include "store/consensus/transport/known_addresses.h"
#include "store/consensus/transport/network.h"
#include "store/consensus/transport/peer_connection.h"
#include "store/consensus/transport/send_queues.h"
#include "store/consensus/transport/unauthenticated_connections.h"

namespace cc::consensus {

class PeerConnections final : public PeerConnection::Owner {
 public:
  // All references must stay valid, and `tasks` must have ended before this is destroyed.
  PeerConnections(asio::io_context& io, TaskGroup& tasks, Dialer& dialer, SendQueues& queues,
                  UnauthenticatedConnections& unauthenticated, NodeInfo self, Network::Receiver& receiver,
                  std::chrono::milliseconds timeout, GroupClock* clock, Path addresses_file);
  ~PeerConnections();

  void connect_to(const std::vector<Peer>& peers);
  void set_info(NodeInfo self);
  void refuse(const NodeId& node, const Error& why);
  // Serves an authenticated incoming connection until it ends.
  Task<> accepted(std::unique_ptr<SecureChannel> channel, std::string address);

  // The hello for that node, which may contain a refusal.
  Hello hello_to(const NodeId& node) const;
  Result<> accepts(const Hello& other) const;
  IpAddresses guesses_for(const Peer& peer) const;  // DialTarget::guesses

  void send_queued();
  void check(Mono now);  // called regularly: sends pings, closes silent connections
  void stop();           // the tasks end

 private:
  struct Outgoing;

  // PeerConnection::Owner
  void received(PeerConnection& from, std::string message) override;
  void receiving(PeerConnection& from) override;
  Result<> hello_changed(PeerConnection& by) override;
  void refused(PeerConnection& by, const Error& why) override;

  void dial(const Peer& peer, bool wanted);
  void disconnect(const NodeId& node);
  void update_dial_back(const NodeId& node);  // decides whether to dial back
  void send_hello_to_all();
  void redial_now(const NodeId& node);
  Task<> keep_connected(std::shared_ptr<Outgoing> out);
  Task<bool> run_connection(std::shared_ptr<Outgoing> out, std::unique_ptr<SecureChannel> channel, Hello said);
  std::optional<asio::ip::address> source_of(const Peer& peer) const;
  void remember_address(Outgoing& out);
  bool report(Outgoing& out, const Error& why);
  void report_if_ended(Outgoing& out, Mono now);
  Task<bool> is_node_id_taken(NodeId node, std::string instance);
  bool is_group_mismatch(const NodeInfo& other) const;
  void report_group_mismatch(const NodeInfo& other);
  bool has_other_instance(const NodeId& node, std::string_view instance, Mono heard_since);
  Error node_id_taken(const Hello& other);

  asio::io_context& io_;
  TaskGroup& tasks_;
  Dialer& dialer_;
  SendQueues& queues_;
  UnauthenticatedConnections& unauthenticated_;
  NodeInfo self_;
  Network::Receiver& receiver_;
  const std::chrono::milliseconds timeout_;
  GroupClock* const clock_;
  const std::string instance_;
  KnownAddresses known_;
  bool stopping_ = false;
  Mono pinged_{};
  std::map<NodeId, std::shared_ptr<Outgoing>> outgoing_;
  std::map<NodeId, std::shared_ptr<PeerConnection>> incoming_;
};

}  // namespace cc::consensus
