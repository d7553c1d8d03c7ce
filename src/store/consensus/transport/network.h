// Transport between the nodes of a group: messages of bytes, and files. Only nodes that know the group's secret can
// take part, and the data is protected against reading and modification on the network.
//
// A message arrives once and complete, or not at all; messages of one sender arrive in order. Nothing is repeated:
// callers that need that must send again.
//
// Protection over TCP (tls.h):
//   authentication  Before anything else is read, both sides prove that they know the secret: the key of the TLS 1.3
//                   handshake is derived from it, and each side sends an HMAC of keying material that TLS exports for
//                   this connection, which is the proof when certificates decide the handshake. Without certificates,
//                   a node that knows the secret is trusted to be the node that it claims to be.
//   encryption      TLS 1.3 with new keys for each connection. Learning the secret later does not help to decrypt it.
//                   Altered, missing, repeated or reordered data ends the connection. The amount and the time of the
//                   traffic are visible.
//   flooding        An unauthenticated connection can use one of 64 places, for two seconds.
//   guessing        Both a listener and a client can try secrets (RFC 8446, 2.2): 32 random characters are enough.
//   certificates    Optional: each side must also show a certificate that the CA has signed: a second key, different
//                   for each node, which can expire. It must name the node that its side claims to be.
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

// What a member has left after most voters have lost their data directories.
struct SurvivorInfo {
  bool is_voter = false;
  Log::EntryId last_entry;
  friend auto operator<=>(const SurvivorInfo&, const SurvivorInfo&) = default;
};

// The data that a node reports about itself on each connection.
struct NodeInfo {
  NodeId node_id;
  MemberId member_id = 0;  // member id of its data directory
  // Distinguishes directories that were restored from the same backup, and so have the same member id; 0: not restored.
  std::uint64_t restore_id = 0;
  std::string address;        // address for the other nodes
  std::string site{};         // Options::site
  std::string cluster_id;     // StateMachine::cluster_id()
  bool bootstrapped = false;  // it has the log of an existing group
  // Before a group is formed: its initial members, and the ids of their data directories as far as known to this node.
  std::string initial_members;
  std::vector<MemberId> initial_member_ids;
  StateMachine::CommandVersions command_versions;
  std::string encryption_public_key;            // Options::encryption_public_key
  bool missing_state = false;                   // RaftNode::missing_state()
  Index first_index = 0;                        // of its log, while it lacks the state; otherwise 0
  std::optional<MemberType> join_as{};          // Options::join_as, until it has the log of a group
  bool restoring = false;                       // Options::restore, likewise
  std::optional<SurvivorInfo> survivor_info{};  // set while it sees that the majority is lost
  bool observer_only = false;  // Options::observer_only, or the receiver sees OU=observer in its certificate
};

class Network {
 public:
  // Called on the network thread, one call at a time; must not block.
  class Receiver {
   public:
    virtual ~Receiver() = default;
    virtual void on_message(NodeId from, std::string message) = 0;
    // A long message of this node is arriving, and is not complete yet: the messages behind it have to wait. Called
    // several times within the timeout, as long as new bytes of it arrive.
    virtual void on_partial_message(NodeId from) = 0;
    // A node has authenticated itself on a new connection, or has sent new data about itself. From then on send() may
    // reach it.
    virtual void on_hello(const NodeInfo& info) = 0;
    // The connection to the node has ended.
    virtual void on_disconnected(NodeId node) = 0;
    // The process of the node has probably ended: its connections in both directions have closed, and it accepts no new
    // one. An interrupted network can look the same. Not called for a node that stops answering without closing its
    // connections.
    virtual void on_peer_exited(NodeId node) = 0;
    // The other node rejects this one, for this reason. The connection is retried every five seconds.
    //   conflict           the nodes belong to different groups (both are informed), or the node id is in use
    //   not_found          another node has this address
    //   permission_denied  another secret, or a certificate that is not trusted
    //   invalid_argument   another version of the protocol
    //
    // Only a conflict certainly comes from a node that knows the secret. The other errors could also be caused by an
    // attacker on the network.
    virtual void on_rejected(const Peer& peer, const Error& error) = 0;
  };

  virtual ~Network() = default;  // stops all connections and waits for it; no calls follow

  // Any thread. Sets the nodes to which this node keeps connections. Other connections are closed, except to nodes that
  // keep one to this node: these are always connected in both directions. This node itself may be in the list.
  virtual void set_peers(std::vector<Peer> peers) = 0;
  // Any thread. Sets the data about this node; connected nodes get it.
  virtual void set_local_info(NodeInfo info) = 0;
  // Any thread. Closes the connections with a node and sends the reason: Receiver::on_rejected() is called there. The
  // node tries again.
  virtual void reject_peer(NodeId node, Error error) = 0;
  // Any thread; cheap, does not block. The message is dropped when the node is not connected, or its queue is full
  // (send_queues.h). At most 160 MiB.
  virtual void send(NodeId to, std::string message) = 0;
  // Any thread. Fetches the file `name` from the offered directory of another node to the new file `destination`, which
  // is synced. Runs `callback` once on the network thread, at the latest when the network ends. After an error there is
  // no such file. not_found: the other node has none; already_exists: `destination` exists; timeout: no progress for
  // four times the timeout.
  virtual void fetch_file(const Peer& from, std::string name, Path destination,
                          std::move_only_function<void(Result<>)> callback) = 0;
  // Any thread. Reads the TLS files again, for new connections. On an error the old files stay in use.
  virtual Result<> reload_tls() = 0;
  // Any thread. When this node's own certificate expires; nullopt without TLS.
  virtual std::optional<Timestamp> certificate_expiry() const = 0;
};

struct NetworkOptions {
  std::string listen_address;                            // host:port
  std::string secret;                                    // at least 32 random characters
  std::string previous_secret{};                         // also accepted from nodes that connect; empty: none
  Path tls_certificate_file, tls_key_file, tls_ca_file;  // all three or none
  Path snapshot_dir;  // the directory that is offered; only plain files whose names are 1 to 20 digits
  // A node that neither acknowledges nor sends data for this time is disconnected. Also the limit for connecting.
  std::chrono::milliseconds timeout{1000};
  SynchronizedClock* clock = nullptr;  // is told the clocks of the connected nodes; null: they are not compared
  Path address_cache_file{};           // see peer_address_cache.h; empty: none
  // If `listen_address` has a host name that does not resolve to this machine, listen on all addresses instead of
  // failing.
  bool allow_wildcard_fallback = false;
};

// Over TCP, on its own thread. Listens immediately: unavailable when the address cannot be used, invalid_argument for
// an invalid TLS file or an empty secret. `receiver` must outlive the network.
Result<std::unique_ptr<Network>> make_tcp_network(NetworkOptions options, NodeInfo local_info,
                                                  Network::Receiver& receiver);

}  // namespace cc::consensus
