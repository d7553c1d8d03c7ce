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

// What a member has left after most voters have lost their data folders.
struct Survivor {
  bool votes = false;
  Log::LastEntry end;
  friend auto operator<=>(const Survivor&, const Survivor&) = default;
};

// The data that a node reports about itself on each connection.
struct NodeInfo {
  NodeId node;
  MemberId member = 0;  // member id of its data folder
  // Distinguishes folders that were restored from the same backup, and so have the same member id; 0: not restored.
  std::uint64_t restored = 0;
  std::string address;  // address for the other nodes
  std::string site{};   // Options::site
  std::string group;    // StateMachine::group()
  bool formed = false;  // it has the log of an existing group
  // Before a group is formed: its initial members, and the ids of their data folders as far as known to this node.
  std::string founders;
  std::vector<MemberId> founder_ids;
  StateMachine::Versions versions;
  std::string settings_id;              // Options::settings_id
  bool lacks_state = false;             // RaftNode::lacks_state()
  Index first_entry = 0;                // of its log, while it lacks the state; otherwise 0
  std::optional<Membership> join_as{};  // Options::join_as, until it has the log of a group
  bool restores = false;                // Options::restore, likewise
  std::optional<Survivor> survivor{};   // set while it sees that the majority is lost
  bool observer_only = false;           // Options::observer_only, or the receiver sees OU=observer in its certificate
};

class Network {
 public:
  // Called on the network thread, one call at a time; must not block.
  class Receiver {
   public:
    virtual ~Receiver() = default;
    virtual void received(NodeId from, std::string message) = 0;
    // A long message of this node is arriving, and is not complete yet: the messages behind it have to wait. Called
    // several times within the timeout, as long as new bytes of it arrive.
    virtual void receiving(NodeId from) = 0;
    // A node has authenticated itself on a new connection, or has sent new data about itself. From then on send() may
    // reach it.
    virtual void hello_received(const NodeInfo& info) = 0;
    // The connection to the node has ended.
    virtual void connection_lost(NodeId node) = 0;
    // The process of the node has probably ended: its connections in both directions have closed, and it accepts no new
    // one. An interrupted network can look the same. Not called for a node that stops answering without closing its
    // connections.
    virtual void process_ended(NodeId node) = 0;
    // The other node rejects this one, for this reason. The connection is retried every five seconds.
    //   conflict           the nodes belong to different groups (both are informed), or the node id is in use
    //   not_found          another node has this address
    //   permission_denied  another secret, or a certificate that is not trusted
    //   invalid_argument   another version of the protocol
    //
    // Only a conflict certainly comes from a node that knows the secret. The other errors could also be caused by an
    // attacker on the network.
    virtual void refused(const Peer& by, const Error& why) = 0;
  };

  virtual ~Network() = default;  // stops all connections and waits for it; no calls follow

  // Any thread. Sets the nodes to which this node keeps connections. Other connections are closed, except to nodes that
  // keep one to this node: these are always connected in both directions. This node itself may be in the list.
  virtual void connect_to(std::vector<Peer> peers) = 0;
  // Any thread. Sets the data about this node; connected nodes get it.
  virtual void set_info(NodeInfo self) = 0;
  // Any thread. Closes the connections with a node and sends the reason: Receiver::refused() is called there. The node
  // tries again.
  virtual void refuse(NodeId node, Error why) = 0;
  // Any thread; cheap, does not block. The message is dropped when the node is not connected, or its queue is full
  // (send_queues.h). At most 160 MiB.
  virtual void send(NodeId to, std::string message) = 0;
  // Any thread. Fetches the file `name` from the offered folder of another node to the new file `into`, which is
  // synced. Runs `then` once on the network thread, at the latest when the network ends. After an error there is no
  // such file. not_found: the other node has none; already_exists: `into` exists; timeout: no progress for four times
  // the timeout.
  virtual void fetch(const Peer& from, std::string name, Path into, std::move_only_function<void(Result<>)> then) = 0;
  // Any thread. Reads the TLS files again, for new connections. On an error the old files stay in use.
  virtual Result<> reload_tls() = 0;
  // Any thread. When this node's own certificate expires; nullopt without TLS.
  virtual std::optional<Wall> certificate_expires() const = 0;
};

struct NetworkOptions {
  std::string listen;                                    // host:port
  std::string secret;                                    // at least 32 random characters
  std::string previous_secret{};                         // also accepted from nodes that connect; empty: none
  Path tls_certificate_file, tls_key_file, tls_ca_file;  // all three or none
  Path files;  // the folder that is offered; only plain files whose names are 1 to 20 digits
  // A node that neither acknowledges nor sends data for this time is disconnected. Also the limit for connecting.
  std::chrono::milliseconds timeout{1000};
  GroupClock* clock = nullptr;  // is told the clocks of the connected nodes; null: they are not compared
  Path addresses_file{};        // see known_addresses.h; empty: none
  // If `listen` has a host name that does not resolve to this machine, listen on all addresses instead of failing.
  bool may_listen_everywhere = false;
};

// Over TCP, on its own thread. Listens immediately: unavailable when the address cannot be used, invalid_argument for
// an invalid TLS file or an empty secret. `receiver` must outlive the network.
Result<std::unique_ptr<Network>> listen_on_tcp(NetworkOptions options, NodeInfo self, Network::Receiver& receiver);

}  // namespace cc::consensus
