// Transports messages and files between nodes. Only nodes that know the cluster's secret can take part, and traffic is
// protected against eavesdropping and tampering.
//
// A message arrives whole and at most once, and messages from one sender arrive in order. Lost messages are not resent.
//
// Security of the TCP transport (tls.h):
// * Authentication: both sides prove that they know the secret before anything else is read. Without certificates, the
//   TLS 1.3 pre-shared key is derived from it. Each side also sends an HMAC of the connection's exported keying
//   material, which is the proof when certificates are used. Without certificates, any node that knows the secret is
//   trusted to be who it claims to be.
// * Encryption: each connection has fresh keys, so learning the secret later does not decrypt it. Altered, missing,
//   replayed or reordered data closes the connection. The volume and timing of traffic are visible.
// * Flooding: an unauthenticated connection holds one of 64 slots for at most two seconds.
// * Guessing: both a listener and a client can try out secrets (RFC 8446, 2.2). 32 random characters are enough.
// * Certificates (optional): each side must also present a certificate that is signed by the CA and names its node.
//   This adds a second key, which differs per node and can expire.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/log.h"

namespace cc::consensus {

// Describes a member that still has its log after most voters have lost their data directories.
struct QuorumLossSurvivor {
  bool is_voter = false;
  Log::EntryId last_entry;
  friend auto operator<=>(const QuorumLossSurvivor&, const QuorumLossSurvivor&) = default;
};

// The data that a node reports about itself on each connection.
struct NodeInfo {
  NodeId node_id;
  MemberId member_id = 0;  // member id of its data directory
  // Distinguishes directories restored from the same backup, which share a member ID. 0 if it was not restored.
  std::uint64_t restore_id = 0;
  std::string address;        // Options::address
  std::string site{};         // Options::site
  std::string cluster_id;     // StateMachine::cluster_id()
  bool bootstrapped = false;  // The node has the log of an existing cluster.
  // Until `bootstrapped`, the initial members and their member IDs, with 0 for those not known yet.
  std::string initial_members_text;
  std::vector<MemberId> initial_member_ids;
  StateMachine::CommandVersions command_versions;
  std::string encryption_public_key;                         // Options::encryption_public_key
  bool needs_snapshot = false;                               // RaftNode::needs_snapshot()
  Index first_log_index = 0;                                 // The start of its log if `needs_snapshot`; otherwise 0.
  std::optional<MemberType> join_as{};                       // Options::join_as, until `bootstrapped`.
  bool restoring = false;                                    // Options::restore_from_backup, until `bootstrapped`.
  std::optional<QuorumLossSurvivor> quorum_loss_survivor{};  // set while it sees that the majority is lost
  bool observer_only = false;  // Options::observer_only, or the receiver sees OU=observer in its certificate
};

// Thread-safe. Only the destructor and reload_tls() block.
class Network {
 public:
  // Called on the network thread, one call at a time; must not block.
  class Receiver {
   public:
    virtual ~Receiver() = default;
    virtual void on_message(NodeId from, std::string message) = 0;
    // A long message from this peer is still arriving, and delays those behind it. Called several times per
    // NetworkOptions::timeout while bytes keep coming.
    virtual void on_partial_message(NodeId from) = 0;
    // A node has authenticated itself on a new connection, or has sent new data about itself. From then on send() may
    // reach it.
    virtual void on_hello(const NodeInfo& info) = 0;
    // The connection to the node has ended.
    virtual void on_disconnected(NodeId node) = 0;
    // The peer's process has probably exited: both connections have closed, and it accepts no new one. A network
    // failure can look the same. Not called for a peer that goes silent without closing its connections.
    virtual void on_peer_exited(NodeId node) = 0;
    // The peer rejects this node. The connection is retried every five seconds.
    //   conflict           the nodes belong to different clusters (both are notified), or the node ID is in use
    //   not_found          a different node has this address
    //   permission_denied  the secrets differ, or a certificate is not trusted
    //   invalid_argument   the protocol versions differ
    //
    // Only `conflict` is certain to come from a node that knows the secret. A network attacker could cause the others.
    virtual void on_rejected_by_peer(const Peer& peer, const Error& error) = 0;
  };

  virtual ~Network() = default;  // Closes all connections. The Receiver is not called afterwards.

  // Sets the nodes to stay connected to; the list may include this node. Other connections are closed, unless the peer
  // has this node in its own list, in which case both directions stay connected.
  virtual void set_peers(std::vector<Peer> peers) = 0;
  // Updates this node's info, and sends it to the connected peers.
  virtual void set_local_info(NodeInfo info) = 0;
  // Closes the connections to `node`, whose Receiver::on_rejected_by_peer() gets `error`. The peer will retry.
  virtual void reject_peer(NodeId node, Error error) = 0;
  // Queues a message. It is dropped if the peer is not connected, its queue is full (send_queues.h), or the message
  // exceeds 160 MiB.
  virtual void send(NodeId to, std::string message) = 0;
  // Downloads `file_name` from the peer's snapshot directory to the new file `destination`, and syncs it. Runs
  // `callback` once on the network thread, at the latest during shutdown. An error leaves no partial file.
  //
  // Fails with `not_found` if the peer has no such file, `already_exists` if `destination` exists, and `timeout` after
  // four times NetworkOptions::timeout without progress.
  virtual void fetch_file(const Peer& from, std::string file_name, Path destination,
                          std::move_only_function<void(Result<>)> callback) = 0;
  // Reloads the TLS files for new connections. On error, the old ones stay in use.
  virtual Result<> reload_tls() = 0;
  // Returns when this node's certificate expires, or nullopt if none is configured.
  virtual std::optional<Timestamp> certificate_expiry() const = 0;
};

struct NetworkOptions {
  std::string listen_address;                            // host:port
  std::string cluster_secret;                            // at least 32 random characters
  std::string previous_cluster_secret{};                 // If set, also accepted on incoming connections.
  Path tls_certificate_file, tls_key_file, tls_ca_file;  // all three or none
  Path snapshot_dir;  // Peers can fetch the regular files in it whose names are 1 to 20 digits.
  // A node that neither acknowledges nor sends data for this time is disconnected. Also the limit for connecting.
  std::chrono::milliseconds timeout{1000};
  SynchronizedClock* clock = nullptr;  // If not null, receives clock samples. Must outlive the network.
  Path address_cache_file{};           // Optional; see peer_address_cache.h.
  // If `listen_address` has a host name that does not resolve to this machine, listen on all addresses instead of
  // failing.
  bool allow_wildcard_bind_fallback = false;
};

// Starts listening, and runs the network on a thread of its own. `receiver` must outlive it. Fails with `unavailable`
// if the address cannot be used, and with `invalid_argument` for an invalid TLS file or an empty secret.
Result<std::unique_ptr<Network>> make_tcp_network(NetworkOptions options, NodeInfo local_info,
                                                  Network::Receiver& receiver);

}  // namespace cc::consensus
