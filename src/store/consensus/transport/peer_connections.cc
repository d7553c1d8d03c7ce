#include "store/consensus/transport/peer_connections.h"

#include <algorithm>
#include <utility>

#include <boost/asio/redirect_error.hpp>

#include "base/clock.h"
#include "base/crypto/crypto.h"
#include "store/consensus/logger.h"
#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kFirstRedial{50}, kLastRedial{1000}, kDelayWhenRefused{5000};
constexpr milliseconds kDialTimeout{100};  // after which a new attempt replaces one without a TCP connection
constexpr std::chrono::seconds kLongestCloseTimeout{2};
constexpr std::chrono::minutes kComplaint{1};
// DNS keeps the first answer for the name of a Service, so that should be asked only when it has the new pods.
constexpr std::chrono::seconds kBeforeServiceSearch{3};
constexpr std::size_t kMaxGuesses = 4;  // each wrong one can take the whole timeout
constexpr int kRedialTime = 8;          // part of the timeout in which a running node accepts a new connection
constexpr int kPings = 4;               // within the timeout
constexpr int kSilence = 4;             // multiple of the timeout after which a silent node is disconnected

Task<> wait_for(asio::steady_timer& timer) {
  boost::system::error_code ignored;
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
}

// The reason why `refuses` rejects `refused`.
Error group_mismatch(const NodeInfo& refuses, const NodeInfo& refused) {
  return errors::PeerOfOtherCluster{.peer = refuses.node.text(),
                                    .address = refuses.address,
                                    .peer_group = refuses.group,
                                    .node = refused.node.text(),
                                    .group = refused.group};
}

Error too_old(const NodeInfo& node, const StateMachine::Versions& group) {
  return errors::NodeTooOldForCluster{.used = group.used, .node = node.node.text(), .known = node.versions.known};
}

}  // namespace

struct PeerConnections::Outgoing {
  Outgoing(asio::io_context& io, const Peer& peer, bool wanted_) : dialed(peer), wanted(wanted_), pause(io) {}
  NodeId node() const { return dialed.peer.id; }

  DialTarget dialed;
  bool wanted;  // false: only because the other node has connected to this one
  bool over = false;
  bool at_once = false;  // dial again without a pause
  asio::steady_timer pause;
  milliseconds delay = kFirstRedial;
  Mono began{};                // start of the last attempt
  Mono warned{};               // the last warning that it cannot be reached
  unsigned denied = 0;         // number of consecutive attempts with permission_denied
  std::optional<Mono> lost;    // when the connection ended; reset by a new one, or by Receiver::process_ended()
  bool redial_failed = false;  // an attempt since then has failed
  Mono unconnected_since = mono_now();
  std::optional<asio::ip::address> wrong_source;  // the node connects from there, but does not listen: a proxy, or NAT
  std::shared_ptr<PeerConnection> connection;
};

PeerConnections::PeerConnections(asio::io_context& io, TaskGroup& tasks, Dialer& dialer, SendQueues& queues,
                                 UnauthenticatedConnections& unauthenticated, NodeInfo self,
                                 Network::Receiver& receiver, milliseconds timeout, GroupClock* clock,
                                 Path addresses_file)
    : io_(io),
      tasks_(tasks),
      dialer_(dialer),
      queues_(queues),
      unauthenticated_(unauthenticated),
      self_(std::move(self)),
      receiver_(receiver),
      timeout_(timeout),
      clock_(clock),
      instance_(to_hex(random_bytes(16))),
      known_(std::move(addresses_file)) {}

PeerConnections::~PeerConnections() = default;

// --- which nodes to connect ---

void PeerConnections::connect_to(const std::vector<Peer>& peers) {
  for (const auto& [node, out] : std::map(outgoing_)) {
    const auto still = std::ranges::find(peers, node, &Peer::id);
    out->wanted = still != peers.end();
    if (out->wanted && still->address != out->dialed.peer.address) disconnect(node);
    update_dial_back(node);
  }
  for (const Peer& peer : peers) {
    if (peer.id == self_.node) continue;
    const auto known = outgoing_.find(peer.id);
    if (known != outgoing_.end() && known->second->wanted) continue;
    if (known != outgoing_.end()) disconnect(peer.id);
    dial(peer, true);
  }
  send_hello_to_all();
}

void PeerConnections::set_info(NodeInfo self) {
  self_ = std::move(self);
  for (const auto& [node, connection] : incoming_) {
    if (auto fine = accepts(connection->other()); !fine) connection->refuse(fine.error());
  }
  for (const auto& [node, out] : outgoing_) {
    if (!out->connection) continue;
    if (auto fine = accepts(out->connection->other()); !fine) out->connection->refuse(fine.error());
  }
  send_hello_to_all();
}

void PeerConnections::refuse(const NodeId& node, const Error& why) {
  if (const auto in = incoming_.find(node); in != incoming_.end()) in->second->refuse(why);
  const auto out = outgoing_.find(node);
  if (out != outgoing_.end() && out->second->connection) out->second->connection->refuse(why);
}

void PeerConnections::send_hello_to_all() {
  for (const auto& [node, connection] : incoming_)
    connection->send_hello(hello_to(node));
  for (const auto& [node, out] : outgoing_) {
    if (out->connection) out->connection->send_hello(hello_to(node));
  }
}

void PeerConnections::dial(const Peer& peer, bool wanted) {
  const auto out = std::make_shared<Outgoing>(io_, peer, wanted);
  outgoing_[peer.id] = out;
  tasks_.spawn("keep a connection to a node", keep_connected(out));
}

void PeerConnections::disconnect(const NodeId& node) {
  const auto found = outgoing_.find(node);
  if (found == outgoing_.end()) return;
  const auto out = std::move(found->second);
  outgoing_.erase(found);
  out->over = true;
  out->pause.cancel();
  out->dialed.cancel_dial();
  if (out->connection) out->connection->end();
}

void PeerConnections::update_dial_back(const NodeId& node) {
  const auto out = outgoing_.find(node);
  if (out != outgoing_.end() && out->second->wanted) return;
  const auto in = incoming_.find(node);
  const bool wants_us = in != incoming_.end() && in->second->other().wanted && !in->second->ended();
  const std::string address = wants_us ? in->second->other().info.address : "";
  if (out != outgoing_.end() && out->second->dialed.peer.address != address) disconnect(node);
  if (!address.empty() && !outgoing_.contains(node)) dial({node, address}, false);
}

void PeerConnections::redial_now(const NodeId& node) {
  const auto found = outgoing_.find(node);
  if (found == outgoing_.end() || found->second->connection) return;
  Outgoing& out = *found->second;
  out.at_once = true;
  out.delay = kFirstRedial;
  out.pause.cancel();
  const auto source = source_of(out.dialed.peer);
  const bool has_moved = source && *source != out.dialed.tried;
  if (has_moved) out.dialed.interrupted = true;
  // Two distant nodes that dial each other at the same time would otherwise cancel their handshakes again and again.
  if (!out.dialed.in_handshake && (has_moved || mono_now() - out.began > kDialTimeout)) out.dialed.cancel_dial();
}

// --- identity ---

Hello PeerConnections::hello_to(const NodeId& node) const {
  const auto out = outgoing_.find(node);
  Hello hello{.info = self_,
              .instance = instance_,
              .wanted = out != outgoing_.end() && out->second->wanted,
              .refusal = std::nullopt,
              .to = node};
  for (const auto& [other, each] : outgoing_) {
    if (other == node || !each->connection || hello.addresses.size() == kMaxReportedAddresses) continue;
    if (const auto address = known_.of(each->dialed.peer)) hello.addresses[other] = address->to_string();
  }
  return hello;
}

Result<> PeerConnections::accepts(const Hello& other) const {
  const Phrase us = phrase_of({self_.node, self_.address});
  if (other.instance == instance_) {
    return fail(errors::NodeConnectedToItself{.node = us});
  }
  if (other.info.node == self_.node) {
    return fail(errors::NodeIdAlreadyRunning{.node = us});
  }
  if (is_group_mismatch(other.info)) return fail(group_mismatch(self_, other.info));
  if (other.info.versions.known < self_.versions.used) return fail(too_old(other.info, self_.versions));
  if (self_.versions.known < other.info.versions.used) return fail(too_old(self_, other.info.versions));
  return {};
}

bool PeerConnections::is_group_mismatch(const NodeInfo& other) const {
  return !other.group.empty() && !self_.group.empty() && other.group != self_.group;
}

bool PeerConnections::has_other_instance(const NodeId& node, std::string_view instance, Mono heard_since) {
  const auto is_another = [&](const std::shared_ptr<PeerConnection>& one) {
    return one && !one->ended() && one->other().instance != instance && one->heard() >= heard_since;
  };
  const auto in = incoming_.find(node);
  const auto out = outgoing_.find(node);
  return (in != incoming_.end() && is_another(in->second)) ||
         (out != outgoing_.end() && is_another(out->second->connection));
}

// Whether another process uses this node id. The end of a killed process may not have been noticed yet, so only a
// process that sends something during this check counts.
Task<bool> PeerConnections::is_node_id_taken(NodeId node, std::string instance) {
  const Mono until = mono_now() + timeout_;
  asio::steady_timer timer(io_);
  while (!stopping_ && has_other_instance(node, instance, Mono::min())) {
    if (mono_now() >= until) co_return has_other_instance(node, instance, until - timeout_ / 2);
    timer.expires_after(timeout_ / (4 * kPings));
    co_await wait_for(timer);
  }
  co_return false;
}

Error PeerConnections::node_id_taken(const Hello& other) {
  const NodeId node = other.info.node;
  const auto in = incoming_.find(node);
  const auto out = outgoing_.find(node);
  const PeerConnection* const one = in != incoming_.end() ? in->second.get() : nullptr;
  const ErrorValue where = one != nullptr           ? ErrorValue(in->second->other().info.address)
                           : out != outgoing_.end() ? ErrorValue(out->second->dialed.peer.address)
                                                    : ErrorValue(errors::PeerAnotherAddress{});
  return errors::NodeIdTaken{
      .node = node.text(), .address = where, .connected_to = phrase_of({self_.node, self_.address})};
}

// Either node may have the wrong settings, so both report it.
void PeerConnections::report_group_mismatch(const NodeInfo& other) {
  if (is_group_mismatch(other)) receiver_.refused({other.node, other.address}, group_mismatch(other, self_));
}

// --- incoming connections ---

Task<> PeerConnections::accepted(std::unique_ptr<SecureChannel> channel, std::string address) {
  const NodeId node = channel->other().info.node;
  channel->node_socket().limit(mono_now() + timeout_ + kLongestCloseTimeout);
  Hello self = hello_to(node);
  // This node has the former address of another one. The connection must not replace the right one.
  const bool is_for_other = !channel->other().to.empty() && channel->other().to != self_.node;
  if (auto fine = accepts(channel->other()); !fine) {
    self.refusal = std::move(fine).error();
    report_group_mismatch(channel->other().info);
  } else if (!is_for_other && co_await is_node_id_taken(node, channel->other().instance)) {
    self.refusal = node_id_taken(channel->other());
  }
  if (stopping_ || !co_await channel->answer(self)) co_return;
  if (self.refusal || is_for_other) {
    if (!is_for_other) unauthenticated_.warn(address, self.refusal->message, mono_now());
    co_await channel->node_socket().linger(kLongestCloseTimeout);
    co_return;
  }
  channel->node_socket().limit(std::nullopt);

  const auto connection = std::make_shared<PeerConnection>(io_, std::move(channel), std::move(self), *this, queues_,
                                                           nullptr, timeout_, clock_);
  // Messages of the node's previous connection must not arrive after new ones.
  if (const auto former = incoming_.find(node); former != incoming_.end()) former->second->end();
  incoming_[node] = connection;
  const auto out = outgoing_.find(node);
  if (out != outgoing_.end() && out->second->connection &&
      out->second->connection->other().instance != connection->other().instance) {
    out->second->connection->end();
    out->second->at_once = true;
  }
  if (!stopping_) receiver_.hello_received(connection->other().info);
  update_dial_back(node);
  redial_now(node);
  connection->send_hello(hello_to(node));
  tasks_.spawn("send to a connected node", PeerConnection::run_send(connection));
  co_await PeerConnection::run_receive(connection);
  log.debug("a node's connection ended", {{"node", node.text()}, {"address", address}, {"reason", connection->why()}});
  if (const auto still = incoming_.find(node); still != incoming_.end() && still->second == connection) {
    incoming_.erase(still);
    if (const auto other = outgoing_.find(node); other != outgoing_.end()) report_if_ended(*other->second, mono_now());
    if (!stopping_) update_dial_back(node);
  }
}

// --- outgoing connections ---

// The address from which a node with a host name is connected, unless it is known not to listen there.
std::optional<asio::ip::address> PeerConnections::source_of(const Peer& peer) const {
  const auto in = incoming_.find(peer.id);
  if (in == incoming_.end() || !has_host_name(peer)) return std::nullopt;
  const auto source = in->second->peer_address();
  const auto out = outgoing_.find(peer.id);
  return out != outgoing_.end() && out->second->wrong_source == source ? std::nullopt : source;
}

IpAddresses PeerConnections::guesses_for(const Peer& peer) const {
  IpAddresses guesses;
  const auto add = [&](const std::optional<asio::ip::address>& address) {
    if (address && guesses.size() < kMaxGuesses && std::ranges::count(guesses, *address) == 0)
      guesses.push_back(*address);
  };
  add(source_of(peer));
  add(known_.of(peer));
  for (const auto& [node, connection] : incoming_) {
    const Hello& hello = connection->other();
    const auto reported = hello.addresses.find(peer.id);
    if (reported == hello.addresses.end() || hello.info.observer_only) continue;
    boost::system::error_code invalid;
    if (const auto address = asio::ip::make_address(reported->second, invalid); !invalid) add(address);
  }
  return guesses;
}

void PeerConnections::remember_address(Outgoing& out) {
  const DialTarget& dialed = out.dialed;
  if (!has_host_name(dialed.peer)) return;
  known_.reached(dialed.peer, dialed.tried);
  if (const auto source = source_of(dialed.peer); source && *source != dialed.tried) out.wrong_source = source;
}

Task<> PeerConnections::keep_connected(std::shared_ptr<Outgoing> out) {
  while (!out->over && !stopping_) {
    out->began = mono_now();
    out->at_once = false;
    Hello said = hello_to(out->node());
    out->dialed.guesses = guesses_for(out->dialed.peer);
    out->dialed.searches_service = out->began - out->unconnected_since >= kBeforeServiceSearch;
    auto channel = co_await dialer_.dial(out->dialed, Purpose::messages, said);
    if (out->over || stopping_) break;
    bool refused = false;
    if (channel) {
      out->denied = 0;
      out->delay = kFirstRedial;
      const Mono connected = mono_now();
      refused = co_await run_connection(out, *std::move(channel), std::move(said));
      out->began = mono_now();
      // The next attempt shows whether the process has ended.
      if (!refused && out->began - connected >= kLastRedial) continue;
    } else if (!out->at_once) {
      refused = report(*out, channel.error());
      out->redial_failed = true;
      report_if_ended(*out, mono_now());
    }
    if (out->at_once) continue;
    out->pause.expires_at(out->began + (refused ? kDelayWhenRefused : out->delay));
    out->delay = std::min(2 * out->delay, kLastRedial);
    if (!out->over && !stopping_) co_await wait_for(out->pause);
  }
}

// Reports a failed attempt. True when the other node rejects this one.
bool PeerConnections::report(Outgoing& out, const Error& why) {
  const bool unreachable = why.code == Code::unavailable || why.code == Code::timeout;
  out.denied = unreachable ? 0 : out.denied + 1;
  if (unreachable && mono_now() - out.warned >= kComplaint) {
    out.warned = mono_now();
    log.warn("cannot connect to a node", {{"error", why}});
  }
  // A node that stops during the handshake can look as if it rejected the secret, but not twice in a row.
  if (unreachable || (why.code == Code::permission_denied && out.denied < 2)) return false;
  receiver_.refused(out.dialed.peer, why);
  return true;
}

void PeerConnections::report_if_ended(Outgoing& out, Mono now) {
  if (!out.lost || stopping_ || incoming_.contains(out.node())) return;
  if (!out.redial_failed && now - *out.lost < timeout_ / kRedialTime) return;
  out.lost.reset();
  receiver_.process_ended(out.node());
}

// Runs until the connection ends. True when one side rejects the other.
Task<bool> PeerConnections::run_connection(std::shared_ptr<Outgoing> out, std::unique_ptr<SecureChannel> channel,
                                           Hello said) {
  const Peer& peer = out->dialed.peer;
  const Hello& other = channel->other();
  if (other.refusal) {
    receiver_.refused({other.info.node, peer.address}, *other.refusal);
    co_return true;
  }
  if (other.info.node != peer.id) {
    receiver_.refused(peer, errors::OtherNodeAtAddress{
                                .address = peer.address, .found = other.info.node.text(), .expected = peer.id.text()});
    co_return true;
  }
  auto fine = accepts(other);
  if (fine && co_await is_node_id_taken(peer.id, other.instance)) fine = fail(node_id_taken(other));
  if (out->over || stopping_) co_return false;

  const auto queue = fine ? queues_.open(peer.id) : nullptr;
  const auto connection = std::make_shared<PeerConnection>(io_, std::move(channel), std::move(said), *this, queues_,
                                                           queue, timeout_, clock_);
  tasks_.spawn("speak to a node", PeerConnection::run_send(connection));
  if (!fine) {
    report_group_mismatch(other.info);
    connection->refuse(fine.error());
    co_await PeerConnection::run_receive(connection);
    co_return true;
  }
  out->connection = connection;
  out->lost.reset();
  remember_address(*out);
  // The connection of the node's previous process, if it was restarted.
  if (const auto in = incoming_.find(peer.id);
      in != incoming_.end() && in->second->other().instance != connection->other().instance) {
    in->second->end();
  }
  out->warned = {};
  log.info("connected to a node", {{"node", peer.id.text()}, {"address", peer.address}});
  receiver_.hello_received(connection->other().info);
  send_hello_to_all();
  connection->ping();
  co_await PeerConnection::run_receive(connection);

  queues_.close(peer.id, queue);
  out->connection.reset();
  out->unconnected_since = mono_now();
  if (stopping_) co_return false;
  const auto newer = outgoing_.find(peer.id);
  if (newer == outgoing_.end() || !newer->second->connection) {
    log.info("lost the connection to a node",
             {{"node", peer.id.text()}, {"address", peer.address}, {"reason", connection->why()}});
    receiver_.connection_lost(peer.id);
  }
  if (!connection->was_refused()) {
    out->lost = mono_now();
    out->redial_failed = false;
  }
  co_return connection->was_refused();
}

// --- PeerConnection::Owner ---

void PeerConnections::received(PeerConnection& from, std::string message) {
  if (!stopping_) receiver_.received(from.node(), std::move(message));
}

void PeerConnections::receiving(PeerConnection& from) {
  if (!stopping_) receiver_.receiving(from.node());
}

Result<> PeerConnections::hello_changed(PeerConnection& by) {
  if (stopping_) return {};
  TRYV(accepts(by.other()));
  receiver_.hello_received(by.other().info);
  update_dial_back(by.node());
  return {};
}

void PeerConnections::refused(PeerConnection& by, const Error& why) {
  if (!stopping_) receiver_.refused({by.node(), by.other().info.address}, why);
}

// --- all connections ---

void PeerConnections::send_queued() {
  for (const auto& [node, out] : outgoing_) {
    if (out->connection) out->connection->wake();
  }
}

void PeerConnections::check(Mono at) {
  if (at - pinged_ >= timeout_ / kPings) {
    pinged_ = at;
    for (const auto& [node, out] : outgoing_) {
      if (out->connection) out->connection->ping();
    }
  }
  for (const auto& [node, connection] : incoming_)
    connection->end_if_silent_for(kSilence * timeout_, at);
  for (const auto& [node, out] : outgoing_)
    report_if_ended(*out, at);
}

void PeerConnections::stop() {
  stopping_ = true;
  for (const auto& [node, out] : outgoing_) {
    out->pause.cancel();
    out->dialed.cancel_dial();
  }
}

}  // namespace cc::consensus
