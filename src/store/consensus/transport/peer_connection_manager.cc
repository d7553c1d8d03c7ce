#include "store/consensus/transport/peer_connection_manager.h"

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

constexpr milliseconds kMinRedialDelay{50}, kMaxRedialDelay{1000}, kRejectedRedialDelay{5000};
constexpr milliseconds kDialTimeout{100};  // after which a new attempt replaces one without a TCP connection
constexpr std::chrono::seconds kMaxCloseTimeout{2};
constexpr std::chrono::minutes kDialWarningInterval{1};
// DNS keeps the first answer for the name of a Service, so that should be asked only when it has the new pods.
constexpr std::chrono::seconds kServiceSearchDelay{3};
constexpr std::size_t kMaxCandidateIps = 4;  // each wrong one can take the whole timeout
constexpr int kRedialTimeoutDivisor = 8;          // part of the timeout in which a running node accepts a new connection
constexpr int kPingsPerTimeout = 4;               // within the timeout
constexpr int kIdleTimeoutFactor = 4;             // multiple of the timeout after which a silent node is disconnected

Task<> wait_for(asio::steady_timer& timer) {
  boost::system::error_code ignored;
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
}

// The reason why `rejecter` rejects `rejected`.
Error cluster_mismatch_error(const NodeInfo& rejecter, const NodeInfo& rejected) {
  return errors::PeerOfOtherCluster{.peer = rejecter.node.text(),
                                    .address = rejecter.address,
                                    .peer_group = rejecter.cluster_id,
                                    .node = rejected.node.text(),
                                    .group = rejected.cluster_id};
}

Error version_too_old_error(const NodeInfo& node, const StateMachine::CommandVersions& cluster_versions) {
  return errors::NodeTooOldForCluster{.used = cluster_versions.active, .node = node.node.text(), .known = node.versions.supported};
}

}  // namespace

struct PeerConnectionManager::OutboundPeer {
  OutboundPeer(asio::io_context& io, const Peer& peer, bool configured) : target(peer), is_configured(configured), redial_timer(io) {}
  NodeId node() const { return target.peer.id; }

  DialTarget target;
  bool is_configured;  // false: only because the other node has connected to this one
  bool stopped = false;
  bool redial_immediately = false;  // dial again without a pause
  asio::steady_timer redial_timer;
  milliseconds delay = kMinRedialDelay;
  SteadyTime started_at{};                // start of the last attempt
  SteadyTime warned_at{};               // the last warning that it cannot be reached
  unsigned denied_count = 0;         // number of consecutive attempts with permission_denied
  std::optional<SteadyTime> disconnected_at;    // when the connection ended; reset by a new one, or by Receiver::on_peer_exited()
  bool redial_failed = false;  // an attempt since then has failed
  SteadyTime unconnected_since = steady_now();
  std::optional<asio::ip::address> unreachable_source;  // the node connects from there, but does not listen: a proxy, or NAT
  std::shared_ptr<PeerConnection> connection;
};

PeerConnectionManager::PeerConnectionManager(asio::io_context& io, TaskGroup& tasks, Dialer& dialer, SendQueues& queues,
                                 UnauthenticatedConnections& unauthenticated, NodeInfo self,
                                 Network::Receiver& receiver, milliseconds timeout, SynchronizedClock* clock,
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
      process_id_(to_hex(random_bytes(16))),
      address_cache_(std::move(addresses_file)) {}

PeerConnectionManager::~PeerConnectionManager() = default;

// --- which nodes to connect ---

void PeerConnectionManager::set_peers(const std::vector<Peer>& peers) {
  for (const auto& [node, out] : std::map(outgoing_)) {
    const auto it = std::ranges::find(peers, node, &Peer::id);
    out->is_configured = it != peers.end();
    if (out->is_configured && it->address != out->target.peer.address) disconnect(node);
    update_dial_back(node);
  }
  for (const Peer& peer : peers) {
    if (peer.id == self_.node) continue;
    const auto known = outgoing_.find(peer.id);
    if (known != outgoing_.end() && known->second->is_configured) continue;
    if (known != outgoing_.end()) disconnect(peer.id);
    dial(peer, true);
  }
  broadcast_hello();
}

void PeerConnectionManager::set_local_info(NodeInfo self) {
  self_ = std::move(self);
  for (const auto& [node, connection] : incoming_) {
    if (auto accepted = validate_hello(connection->peer_hello()); !accepted) connection->reject(accepted.error());
  }
  for (const auto& [node, out] : outgoing_) {
    if (!out->connection) continue;
    if (auto accepted = validate_hello(out->connection->peer_hello()); !accepted) out->connection->reject(accepted.error());
  }
  broadcast_hello();
}

void PeerConnectionManager::reject(const NodeId& node, const Error& error) {
  if (const auto in = incoming_.find(node); in != incoming_.end()) in->second->reject(error);
  const auto out = outgoing_.find(node);
  if (out != outgoing_.end() && out->second->connection) out->second->connection->reject(error);
}

void PeerConnectionManager::broadcast_hello() {
  for (const auto& [node, connection] : incoming_)
    connection->send_hello(make_hello(node));
  for (const auto& [node, out] : outgoing_) {
    if (out->connection) out->connection->send_hello(make_hello(node));
  }
}

void PeerConnectionManager::dial(const Peer& peer, bool is_configured) {
  const auto out = std::make_shared<OutboundPeer>(io_, peer, is_configured);
  outgoing_[peer.id] = out;
  tasks_.spawn("keep a connection to a node", run_dial_loop(out));
}

void PeerConnectionManager::disconnect(const NodeId& node) {
  const auto found = outgoing_.find(node);
  if (found == outgoing_.end()) return;
  const auto out = std::move(found->second);
  outgoing_.erase(found);
  out->stopped = true;
  out->redial_timer.cancel();
  out->target.cancel_dial();
  if (out->connection) out->connection->close();
}

void PeerConnectionManager::update_dial_back(const NodeId& node) {
  const auto out = outgoing_.find(node);
  if (out != outgoing_.end() && out->second->is_configured) return;
  const auto in = incoming_.find(node);
  const bool needs_dial_back = in != incoming_.end() && in->second->peer_hello().is_configured_peer && !in->second->is_closed();
  const std::string address = needs_dial_back ? in->second->peer_hello().info.address : "";
  if (out != outgoing_.end() && out->second->target.peer.address != address) disconnect(node);
  if (!address.empty() && !outgoing_.contains(node)) dial({node, address}, false);
}

void PeerConnectionManager::redial_now(const NodeId& node) {
  const auto found = outgoing_.find(node);
  if (found == outgoing_.end() || found->second->connection) return;
  OutboundPeer& out = *found->second;
  out.redial_immediately = true;
  out.delay = kMinRedialDelay;
  out.redial_timer.cancel();
  const auto source = find_source_ip(out.target.peer);
  const bool has_moved = source && *source != out.target.current_ip;
  if (has_moved) out.target.interrupted = true;
  // Two distant nodes that dial each other at the same time would otherwise cancel their handshakes again and again.
  if (!out.target.in_handshake && (has_moved || steady_now() - out.started_at > kDialTimeout)) out.target.cancel_dial();
}

// --- identity ---

Hello PeerConnectionManager::make_hello(const NodeId& node) const {
  const auto out = outgoing_.find(node);
  Hello hello{.info = self_,
              .process_id = process_id_,
              .is_configured_peer = out != outgoing_.end() && out->second->is_configured,
              .rejection = std::nullopt,
              .target_node = node};
  for (const auto& [remote, outbound] : outgoing_) {
    if (remote == node || !outbound->connection || hello.addresses.size() == kMaxReportedAddresses) continue;
    if (const auto address = address_cache_.find(outbound->target.peer)) hello.addresses[remote] = address->to_string();
  }
  return hello;
}

Result<> PeerConnectionManager::validate_hello(const Hello& remote) const {
  const LocalizedMessage local = describe_peer({self_.node, self_.address});
  if (remote.process_id == process_id_) {
    return fail(errors::NodeConnectedToItself{.node = local});
  }
  if (remote.info.node == self_.node) {
    return fail(errors::NodeIdAlreadyRunning{.node = local});
  }
  if (is_cluster_mismatch(remote.info)) return fail(cluster_mismatch_error(self_, remote.info));
  if (remote.info.versions.supported < self_.versions.active) return fail(version_too_old_error(remote.info, self_.versions));
  if (self_.versions.supported < remote.info.versions.active) return fail(version_too_old_error(self_, remote.info.versions));
  return {};
}

bool PeerConnectionManager::is_cluster_mismatch(const NodeInfo& remote) const {
  return !remote.cluster_id.empty() && !self_.cluster_id.empty() && remote.cluster_id != self_.cluster_id;
}

bool PeerConnectionManager::has_other_process(const NodeId& node, std::string_view process_id, SteadyTime active_since) {
  const auto is_another = [&](const std::shared_ptr<PeerConnection>& connection) {
    return connection && !connection->is_closed() && connection->peer_hello().process_id != process_id && connection->last_contact() >= active_since;
  };
  const auto in = incoming_.find(node);
  const auto out = outgoing_.find(node);
  return (in != incoming_.end() && is_another(in->second)) ||
         (out != outgoing_.end() && is_another(out->second->connection));
}

// Whether another process uses this node id. The end of a killed process may not have been noticed yet, so only a
// process that sends something during this check counts.
Task<bool> PeerConnectionManager::is_node_id_taken(NodeId node, std::string process_id) {
  const SteadyTime deadline = steady_now() + timeout_;
  asio::steady_timer timer(io_);
  while (!stopping_ && has_other_process(node, process_id, SteadyTime::min())) {
    if (steady_now() >= deadline) co_return has_other_process(node, process_id, deadline - timeout_ / 2);
    timer.expires_after(timeout_ / (4 * kPingsPerTimeout));
    co_await wait_for(timer);
  }
  co_return false;
}

Error PeerConnectionManager::node_id_taken_error(const Hello& remote) {
  const NodeId node = remote.info.node;
  const auto in = incoming_.find(node);
  const auto out = outgoing_.find(node);
  const PeerConnection* const connection = in != incoming_.end() ? in->second.get() : nullptr;
  const ErrorValue address = connection != nullptr           ? ErrorValue(in->second->peer_hello().info.address)
                           : out != outgoing_.end() ? ErrorValue(out->second->target.peer.address)
                                                    : ErrorValue(errors::PeerAnotherAddress{});
  return errors::NodeIdTaken{
      .node = node.text(), .address = address, .connected_to = describe_peer({self_.node, self_.address})};
}

// Either node may have the wrong settings, so both report it.
void PeerConnectionManager::report_cluster_mismatch(const NodeInfo& remote) {
  if (is_cluster_mismatch(remote)) receiver_.on_rejected({remote.node, remote.address}, cluster_mismatch_error(remote, self_));
}

// --- incoming connections ---

Task<> PeerConnectionManager::serve_incoming(std::unique_ptr<SecureChannel> channel, std::string address) {
  const NodeId node = channel->peer_hello().info.node;
  channel->node_socket().set_deadline(steady_now() + timeout_ + kMaxCloseTimeout);
  Hello self = make_hello(node);
  // This node has the former address of another one. The connection must not replace the right one.
  const bool is_for_other = !channel->peer_hello().target_node.empty() && channel->peer_hello().target_node != self_.node;
  if (auto accepted = validate_hello(channel->peer_hello()); !accepted) {
    self.rejection = std::move(accepted).error();
    report_cluster_mismatch(channel->peer_hello().info);
  } else if (!is_for_other && co_await is_node_id_taken(node, channel->peer_hello().process_id)) {
    self.rejection = node_id_taken_error(channel->peer_hello());
  }
  if (stopping_ || !co_await channel->send_hello(self)) co_return;
  if (self.rejection || is_for_other) {
    if (!is_for_other) unauthenticated_.warn_throttled(address, self.rejection->message, steady_now());
    co_await channel->node_socket().linger(kMaxCloseTimeout);
    co_return;
  }
  channel->node_socket().set_deadline(std::nullopt);

  const auto connection = std::make_shared<PeerConnection>(io_, std::move(channel), std::move(self), *this, queues_,
                                                           nullptr, timeout_, clock_);
  // Messages of the node's previous connection must not arrive after new ones.
  if (const auto former = incoming_.find(node); former != incoming_.end()) former->second->close();
  incoming_[node] = connection;
  const auto out = outgoing_.find(node);
  if (out != outgoing_.end() && out->second->connection &&
      out->second->connection->peer_hello().process_id != connection->peer_hello().process_id) {
    out->second->connection->close();
    out->second->redial_immediately = true;
  }
  if (!stopping_) receiver_.on_hello(connection->peer_hello().info);
  update_dial_back(node);
  redial_now(node);
  connection->send_hello(make_hello(node));
  tasks_.spawn("send to a connected node", PeerConnection::run_send(connection));
  co_await PeerConnection::run_receive(connection);
  log.debug("a node's connection ended", {{"node", node.text()}, {"address", address}, {"reason", connection->close_reason()}});
  if (const auto it = incoming_.find(node); it != incoming_.end() && it->second == connection) {
    incoming_.erase(it);
    if (const auto remote = outgoing_.find(node); remote != outgoing_.end()) report_if_exited(*remote->second, steady_now());
    if (!stopping_) update_dial_back(node);
  }
}

// --- outgoing connections ---

// The address from which a node with a host name is connected, unless it is known not to listen there.
std::optional<asio::ip::address> PeerConnectionManager::find_source_ip(const Peer& peer) const {
  const auto in = incoming_.find(peer.id);
  if (in == incoming_.end() || !has_host_name(peer)) return std::nullopt;
  const auto source = in->second->peer_address();
  const auto out = outgoing_.find(peer.id);
  return out != outgoing_.end() && out->second->unreachable_source == source ? std::nullopt : source;
}

IpAddresses PeerConnectionManager::candidate_ips(const Peer& peer) const {
  IpAddresses candidates;
  const auto add = [&](const std::optional<asio::ip::address>& address) {
    if (address && candidates.size() < kMaxCandidateIps && std::ranges::count(candidates, *address) == 0)
      candidates.push_back(*address);
  };
  add(find_source_ip(peer));
  add(address_cache_.find(peer));
  for (const auto& [node, connection] : incoming_) {
    const Hello& hello = connection->peer_hello();
    const auto reported = hello.addresses.find(peer.id);
    if (reported == hello.addresses.end() || hello.info.observer_only) continue;
    boost::system::error_code invalid;
    if (const auto address = asio::ip::make_address(reported->second, invalid); !invalid) add(address);
  }
  return candidates;
}

void PeerConnectionManager::cache_address(OutboundPeer& out) {
  const DialTarget& target = out.target;
  if (!has_host_name(target.peer)) return;
  address_cache_.update(target.peer, target.current_ip);
  if (const auto source = find_source_ip(target.peer); source && *source != target.current_ip) out.unreachable_source = source;
}

Task<> PeerConnectionManager::run_dial_loop(std::shared_ptr<OutboundPeer> out) {
  while (!out->stopped && !stopping_) {
    out->started_at = steady_now();
    out->redial_immediately = false;
    Hello sent_hello = make_hello(out->node());
    out->target.candidate_ips = candidate_ips(out->target.peer);
    out->target.search_service = out->started_at - out->unconnected_since >= kServiceSearchDelay;
    auto channel = co_await dialer_.dial(out->target, ConnectionPurpose::messages, sent_hello);
    if (out->stopped || stopping_) break;
    bool rejected = false;
    if (channel) {
      out->denied_count = 0;
      out->delay = kMinRedialDelay;
      const SteadyTime connected = steady_now();
      rejected = co_await run_connection(out, *std::move(channel), std::move(sent_hello));
      out->started_at = steady_now();
      // The next attempt shows whether the process has ended.
      if (!rejected && out->started_at - connected >= kMaxRedialDelay) continue;
    } else if (!out->redial_immediately) {
      rejected = report_dial_failure(*out, channel.error());
      out->redial_failed = true;
      report_if_exited(*out, steady_now());
    }
    if (out->redial_immediately) continue;
    out->redial_timer.expires_at(out->started_at + (rejected ? kRejectedRedialDelay : out->delay));
    out->delay = std::min(2 * out->delay, kMaxRedialDelay);
    if (!out->stopped && !stopping_) co_await wait_for(out->redial_timer);
  }
}

// Reports a failed attempt. True when the other node rejects this one.
bool PeerConnectionManager::report_dial_failure(OutboundPeer& out, const Error& error) {
  const bool unreachable = error.code == Code::unavailable || error.code == Code::timeout;
  out.denied_count = unreachable ? 0 : out.denied_count + 1;
  if (unreachable && steady_now() - out.warned_at >= kDialWarningInterval) {
    out.warned_at = steady_now();
    log.warn("cannot connect to a node", {{"error", error}});
  }
  // A node that stops during the handshake can look as if it rejected the secret, but not twice in a row.
  if (unreachable || (error.code == Code::permission_denied && out.denied_count < 2)) return false;
  receiver_.on_rejected(out.target.peer, error);
  return true;
}

void PeerConnectionManager::report_if_exited(OutboundPeer& out, SteadyTime now) {
  if (!out.disconnected_at || stopping_ || incoming_.contains(out.node())) return;
  if (!out.redial_failed && now - *out.disconnected_at < timeout_ / kRedialTimeoutDivisor) return;
  out.disconnected_at.reset();
  receiver_.on_peer_exited(out.node());
}

// Runs until the connection ends. True when one side rejects the other.
Task<bool> PeerConnectionManager::run_connection(std::shared_ptr<OutboundPeer> out, std::unique_ptr<SecureChannel> channel,
                                           Hello sent_hello) {
  const Peer& peer = out->target.peer;
  const Hello& remote = channel->peer_hello();
  if (remote.rejection) {
    receiver_.on_rejected({remote.info.node, peer.address}, *remote.rejection);
    co_return true;
  }
  if (remote.info.node != peer.id) {
    receiver_.on_rejected(peer, errors::OtherNodeAtAddress{
                                .address = peer.address, .found = remote.info.node.text(), .expected = peer.id.text()});
    co_return true;
  }
  auto accepted = validate_hello(remote);
  if (accepted && co_await is_node_id_taken(peer.id, remote.process_id)) accepted = fail(node_id_taken_error(remote));
  if (out->stopped || stopping_) co_return false;

  const auto queue = accepted ? queues_.open(peer.id) : nullptr;
  const auto connection = std::make_shared<PeerConnection>(io_, std::move(channel), std::move(sent_hello), *this, queues_,
                                                           queue, timeout_, clock_);
  tasks_.spawn("speak to a node", PeerConnection::run_send(connection));
  if (!accepted) {
    report_cluster_mismatch(remote.info);
    connection->reject(accepted.error());
    co_await PeerConnection::run_receive(connection);
    co_return true;
  }
  out->connection = connection;
  out->disconnected_at.reset();
  cache_address(*out);
  // The connection of the node's previous process, if it was restarted.
  if (const auto in = incoming_.find(peer.id);
      in != incoming_.end() && in->second->peer_hello().process_id != connection->peer_hello().process_id) {
    in->second->close();
  }
  out->warned_at = {};
  log.info("connected to a node", {{"node", peer.id.text()}, {"address", peer.address}});
  receiver_.on_hello(connection->peer_hello().info);
  broadcast_hello();
  connection->ping();
  co_await PeerConnection::run_receive(connection);

  queues_.close(peer.id, queue);
  out->connection.reset();
  out->unconnected_since = steady_now();
  if (stopping_) co_return false;
  const auto newer = outgoing_.find(peer.id);
  if (newer == outgoing_.end() || !newer->second->connection) {
    log.info("lost the connection to a node",
             {{"node", peer.id.text()}, {"address", peer.address}, {"reason", connection->close_reason()}});
    receiver_.on_disconnected(peer.id);
  }
  if (!connection->was_rejected()) {
    out->disconnected_at = steady_now();
    out->redial_failed = false;
  }
  co_return connection->was_rejected();
}

// --- PeerConnection::Owner ---

void PeerConnectionManager::on_message(PeerConnection& from, std::string message) {
  if (!stopping_) receiver_.on_message(from.node(), std::move(message));
}

void PeerConnectionManager::on_partial_message(PeerConnection& from) {
  if (!stopping_) receiver_.on_partial_message(from.node());
}

Result<> PeerConnectionManager::on_hello_changed(PeerConnection& connection) {
  if (stopping_) return {};
  TRYV(validate_hello(connection.peer_hello()));
  receiver_.on_hello(connection.peer_hello().info);
  update_dial_back(connection.node());
  return {};
}

void PeerConnectionManager::on_rejected(PeerConnection& connection, const Error& error) {
  if (!stopping_) receiver_.on_rejected({connection.node(), connection.peer_hello().info.address}, error);
}

// --- all connections ---

void PeerConnectionManager::send_queued() {
  for (const auto& [node, out] : outgoing_) {
    if (out->connection) out->connection->wake();
  }
}

void PeerConnectionManager::tick(SteadyTime now) {
  if (now - last_ping_at_ >= timeout_ / kPingsPerTimeout) {
    last_ping_at_ = now;
    for (const auto& [node, out] : outgoing_) {
      if (out->connection) out->connection->ping();
    }
  }
  for (const auto& [node, connection] : incoming_)
    connection->close_if_idle(kIdleTimeoutFactor * timeout_, now);
  for (const auto& [node, out] : outgoing_)
    report_if_exited(*out, now);
}

void PeerConnectionManager::stop() {
  stopping_ = true;
  for (const auto& [node, out] : outgoing_) {
    out->redial_timer.cancel();
    out->target.cancel_dial();
  }
}

}  // namespace cc::consensus
