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
// DNS caches the first response for a Service's name, so wait until it is likely to include the new pods.
constexpr std::chrono::seconds kServiceSearchDelay{3};
constexpr std::size_t kMaxCandidateIps = 4;  // each wrong one can take the whole timeout
constexpr int kRedialTimeoutDivisor = 8;     // part of the timeout in which a running node accepts a new connection
constexpr int kPingsPerTimeout = 4;
constexpr int kIdleTimeoutFactor = 4;  // multiple of the timeout after which a silent node is disconnected

Task<> wait_for(asio::steady_timer& timer) {
  boost::system::error_code ignored;
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
}

// The reason why `rejecter` rejects `rejected`.
Error cluster_mismatch_error(const NodeInfo& rejecter, const NodeInfo& rejected) {
  return errors::PeerOfOtherCluster{.peer = rejecter.node_id.text(),
                                    .address = rejecter.address,
                                    .peer_group = rejecter.cluster_id,
                                    .node = rejected.node_id.text(),
                                    .group = rejected.cluster_id};
}

Error version_too_old_error(const NodeInfo& node, const StateMachine::CommandVersions& cluster_versions) {
  return errors::NodeTooOldForCluster{
      .used = cluster_versions.active, .node = node.node_id.text(), .known = node.command_versions.max_supported};
}

}  // namespace

struct PeerConnectionManager::OutboundPeer {
  OutboundPeer(asio::io_context& io, const Peer& peer, bool configured)
      : target(peer), is_configured(configured), redial_timer(io) {}
  NodeId node() const { return target.peer.id; }

  DialTarget target;
  bool is_configured;  // false: only because the other node has connected to this one
  bool stopped = false;
  bool redial_immediately = false;      // dial again without a pause
  std::string rejected_incarnation_id;  // of the process whose last connection ended with a rejection
  asio::steady_timer redial_timer;
  milliseconds delay = kMinRedialDelay;
  SteadyTime started_at{};    // start of the last attempt
  SteadyTime warned_at{};     // the last warning that it cannot be reached
  unsigned denied_count = 0;  // number of consecutive attempts with permission_denied
  // When the connection ended; reset by a new one, or by Receiver::on_peer_exited().
  std::optional<SteadyTime> disconnected_at;
  bool redial_failed = false;  // an attempt since then has failed
  SteadyTime unconnected_since = steady_now();
  // The node connects from there, but does not listen: a proxy, or NAT.
  std::optional<asio::ip::address> unreachable_source;
  std::shared_ptr<PeerConnection> connection;
};

PeerConnectionManager::PeerConnectionManager(asio::io_context& io, TaskGroup& tasks, Dialer& dialer, SendQueues& queues,
                                             UnauthenticatedConnections& unauthenticated, NodeInfo local_info,
                                             Network::Receiver& receiver, milliseconds connection_timeout,
                                             SynchronizedClock* clock, Path address_cache_file)
    : io_(io),
      tasks_(tasks),
      dialer_(dialer),
      queues_(queues),
      unauthenticated_(unauthenticated),
      local_info_(std::move(local_info)),
      receiver_(receiver),
      connection_timeout_(connection_timeout),
      clock_(clock),
      process_id_(to_hex(random_bytes(16))),
      address_cache_(std::move(address_cache_file)) {}

PeerConnectionManager::~PeerConnectionManager() = default;

// --- which nodes to connect ---

void PeerConnectionManager::set_peers(const std::vector<Peer>& peers) {
  for (const auto& [node, outbound] : std::map(outbound_peers_)) {
    const auto it = std::ranges::find(peers, node, &Peer::id);
    outbound->is_configured = it != peers.end();
    if (outbound->is_configured && it->address != outbound->target.peer.address) disconnect(node);
    update_dial_back(node);
  }
  for (const Peer& peer : peers) {
    if (peer.id == local_info_.node_id) continue;
    const auto known = outbound_peers_.find(peer.id);
    if (known != outbound_peers_.end() && known->second->is_configured) continue;
    if (known != outbound_peers_.end()) disconnect(peer.id);
    dial(peer, true);
  }
  broadcast_hello();
}

void PeerConnectionManager::set_local_info(NodeInfo info) {
  local_info_ = std::move(info);
  for (const auto& [node, connection] : inbound_connections_) {
    if (auto accepted = validate_hello(connection->peer_hello()); !accepted) connection->reject(accepted.error());
  }
  for (const auto& [node, outbound] : outbound_peers_) {
    if (!outbound->connection) continue;
    if (auto accepted = validate_hello(outbound->connection->peer_hello()); !accepted)
      outbound->connection->reject(accepted.error());
  }
  broadcast_hello();
}

void PeerConnectionManager::reject_peer(const NodeId& node, const Error& error) {
  if (const auto in = inbound_connections_.find(node); in != inbound_connections_.end()) in->second->reject(error);
  const auto outbound = outbound_peers_.find(node);
  if (outbound != outbound_peers_.end() && outbound->second->connection) outbound->second->connection->reject(error);
}

void PeerConnectionManager::broadcast_hello() {
  for (const auto& [node, connection] : inbound_connections_)
    connection->send_hello(make_hello(node));
  for (const auto& [node, outbound] : outbound_peers_) {
    if (outbound->connection) outbound->connection->send_hello(make_hello(node));
  }
}

void PeerConnectionManager::dial(const Peer& peer, bool is_configured) {
  const auto outbound = std::make_shared<OutboundPeer>(io_, peer, is_configured);
  outbound_peers_[peer.id] = outbound;
  tasks_.spawn("keep a connection to a node", run_dial_loop(outbound));
}

void PeerConnectionManager::disconnect(const NodeId& node) {
  const auto found = outbound_peers_.find(node);
  if (found == outbound_peers_.end()) return;
  const auto outbound = std::move(found->second);
  outbound_peers_.erase(found);
  outbound->stopped = true;
  outbound->redial_timer.cancel();
  outbound->target.cancel_dial();
  if (outbound->connection) outbound->connection->close();
}

void PeerConnectionManager::update_dial_back(const NodeId& node) {
  const auto outbound = outbound_peers_.find(node);
  if (outbound != outbound_peers_.end() && outbound->second->is_configured) return;
  const auto in = inbound_connections_.find(node);
  const bool needs_dial_back = in != inbound_connections_.end() &&
                               in->second->peer_hello().receiver_is_configured_peer && !in->second->is_closed();
  const std::string address = needs_dial_back ? in->second->peer_hello().node_info.address : "";
  if (outbound != outbound_peers_.end() && outbound->second->target.peer.address != address) disconnect(node);
  if (!address.empty() && !outbound_peers_.contains(node)) dial({node, address}, false);
}

void PeerConnectionManager::redial_now(const NodeId& node) {
  const auto found = outbound_peers_.find(node);
  if (found == outbound_peers_.end() || found->second->connection) return;
  OutboundPeer& outbound = *found->second;
  outbound.redial_immediately = true;
  outbound.delay = kMinRedialDelay;
  outbound.redial_timer.cancel();
  const auto source = find_source_ip(outbound.target.peer);
  const bool has_moved = source && *source != outbound.target.current_ip;
  if (has_moved) outbound.target.interrupted = true;
  // Two distant nodes that dial each other at the same time would otherwise cancel their handshakes again and again.
  if (!outbound.target.in_handshake && (has_moved || steady_now() - outbound.started_at > kDialTimeout))
    outbound.target.cancel_dial();
}

// --- identity ---

Hello PeerConnectionManager::make_hello(const NodeId& node) const {
  const auto out = outbound_peers_.find(node);
  Hello hello{.node_info = local_info_,
              .incarnation_id = process_id_,
              .receiver_is_configured_peer = out != outbound_peers_.end() && out->second->is_configured,
              .rejection = std::nullopt,
              .target_node = node};
  for (const auto& [remote, outbound] : outbound_peers_) {
    if (remote == node || !outbound->connection || hello.peer_ips.size() == kMaxPeerIpsPerHello) continue;
    if (const auto address = address_cache_.find(outbound->target.peer)) hello.peer_ips[remote] = address->to_string();
  }
  return hello;
}

Result<> PeerConnectionManager::validate_hello(const Hello& peer_hello) const {
  const LocalizedMessage local = describe_peer({local_info_.node_id, local_info_.address});
  if (peer_hello.incarnation_id == process_id_) {
    return fail(errors::NodeConnectedToItself{.node = local});
  }
  if (peer_hello.node_info.node_id == local_info_.node_id) {
    return fail(errors::NodeIdAlreadyRunning{.node = local});
  }
  if (is_cluster_mismatch(peer_hello.node_info)) return fail(cluster_mismatch_error(local_info_, peer_hello.node_info));
  if (peer_hello.node_info.command_versions.max_supported < local_info_.command_versions.active)
    return fail(version_too_old_error(peer_hello.node_info, local_info_.command_versions));
  if (local_info_.command_versions.max_supported < peer_hello.node_info.command_versions.active)
    return fail(version_too_old_error(local_info_, peer_hello.node_info.command_versions));
  return {};
}

bool PeerConnectionManager::is_cluster_mismatch(const NodeInfo& remote) const {
  return !remote.cluster_id.empty() && !local_info_.cluster_id.empty() && remote.cluster_id != local_info_.cluster_id;
}

bool PeerConnectionManager::has_other_process(const NodeId& node, std::string_view process_id,
                                              SteadyTime active_since) {
  const auto is_another = [&](const std::shared_ptr<PeerConnection>& connection) {
    return connection && !connection->is_closed() && connection->peer_hello().incarnation_id != process_id &&
           connection->last_contact() >= active_since;
  };
  const auto in = inbound_connections_.find(node);
  const auto outbound = outbound_peers_.find(node);
  return (in != inbound_connections_.end() && is_another(in->second)) ||
         (outbound != outbound_peers_.end() && is_another(outbound->second->connection));
}

// Whether another process uses this node id. The end of a killed process may not have been noticed yet, so only a
// process that sends something during this check counts.
Task<bool> PeerConnectionManager::is_node_id_taken(NodeId node, std::string process_id) {
  const SteadyTime deadline = steady_now() + connection_timeout_;
  asio::steady_timer timer(io_);
  while (!stopping_ && has_other_process(node, process_id, SteadyTime::min())) {
    if (steady_now() >= deadline) co_return has_other_process(node, process_id, deadline - connection_timeout_ / 2);
    timer.expires_after(connection_timeout_ / (4 * kPingsPerTimeout));
    co_await wait_for(timer);
  }
  co_return false;
}

Error PeerConnectionManager::node_id_taken_error(const Hello& remote) {
  const NodeId node = remote.node_info.node_id;
  const auto in = inbound_connections_.find(node);
  const auto outbound = outbound_peers_.find(node);
  const PeerConnection* const connection = in != inbound_connections_.end() ? in->second.get() : nullptr;
  const MessageArg address = connection != nullptr ? MessageArg(in->second->peer_hello().node_info.address)
                             : outbound != outbound_peers_.end() ? MessageArg(outbound->second->target.peer.address)
                                                                 : MessageArg(errors::PeerAnotherAddress{});
  return errors::NodeIdTaken{.node = node.text(),
                             .address = address,
                             .connected_to = describe_peer({local_info_.node_id, local_info_.address})};
}

// Either node may have the wrong settings, so both report it.
void PeerConnectionManager::report_cluster_mismatch(const NodeInfo& remote) {
  if (is_cluster_mismatch(remote))
    receiver_.on_rejected_by_peer({remote.node_id, remote.address}, cluster_mismatch_error(remote, local_info_));
}

// --- incoming connections ---

Task<> PeerConnectionManager::serve_inbound(std::unique_ptr<SecureChannel> channel, std::string remote_address) {
  const NodeId node = channel->peer_hello().node_info.node_id;
  channel->node_socket().set_deadline(steady_now() + connection_timeout_ + kMaxCloseTimeout);
  Hello self = make_hello(node);
  // This node has the former address of another one. The connection must not replace the right one.
  const bool is_for_other =
      !channel->peer_hello().target_node.empty() && channel->peer_hello().target_node != local_info_.node_id;
  if (auto accepted = validate_hello(channel->peer_hello()); !accepted) {
    self.rejection = std::move(accepted).error();
    report_cluster_mismatch(channel->peer_hello().node_info);
  } else if (!is_for_other && co_await is_node_id_taken(node, channel->peer_hello().incarnation_id)) {
    self.rejection = node_id_taken_error(channel->peer_hello());
  }
  if (stopping_ || !co_await channel->send_hello(self)) co_return;
  if (self.rejection || is_for_other) {
    if (!is_for_other) unauthenticated_.log_rate_limited_warning(remote_address, self.rejection->message, steady_now());
    co_await channel->node_socket().shutdown_and_drain(kMaxCloseTimeout);
    co_return;
  }
  channel->node_socket().set_deadline(std::nullopt);

  const auto connection = std::make_shared<PeerConnection>(io_, std::move(channel), std::move(self), *this, queues_,
                                                           nullptr, connection_timeout_, clock_);
  // Messages of the node's previous connection must not arrive after new ones.
  if (const auto former = inbound_connections_.find(node); former != inbound_connections_.end())
    former->second->close();
  inbound_connections_[node] = connection;
  const auto outbound = outbound_peers_.find(node);
  if (outbound != outbound_peers_.end() && outbound->second->connection &&
      outbound->second->connection->peer_hello().incarnation_id != connection->peer_hello().incarnation_id) {
    outbound->second->connection->close();
    outbound->second->redial_immediately = true;
  }
  if (!stopping_) receiver_.on_hello(connection->peer_hello().node_info);
  update_dial_back(node);
  // Two nodes that reject each other would otherwise keep each other redialing.
  if (const auto dialed = outbound_peers_.find(node);
      dialed == outbound_peers_.end() ||
      dialed->second->rejected_incarnation_id != connection->peer_hello().incarnation_id)
    redial_now(node);
  connection->send_hello(make_hello(node));
  tasks_.spawn("send to a connected node", PeerConnection::run_send_loop(connection));
  co_await PeerConnection::run_receive_loop(connection);
  kLog.debug("a node's connection ended",
             {{"node", node.text()}, {"address", remote_address}, {"reason", connection->close_reason()}});
  if (const auto it = inbound_connections_.find(node); it != inbound_connections_.end() && it->second == connection) {
    inbound_connections_.erase(it);
    if (const auto remote = outbound_peers_.find(node); remote != outbound_peers_.end())
      report_if_exited(*remote->second, steady_now());
    if (!stopping_) update_dial_back(node);
  }
}

// --- outgoing connections ---

// The address from which a node with a host name is connected, unless it is known not to listen there.
std::optional<asio::ip::address> PeerConnectionManager::find_source_ip(const Peer& peer) const {
  const auto in = inbound_connections_.find(peer.id);
  if (in == inbound_connections_.end() || !has_host_name(peer)) return std::nullopt;
  const auto source = in->second->peer_ip();
  const auto outbound = outbound_peers_.find(peer.id);
  return outbound != outbound_peers_.end() && outbound->second->unreachable_source == source ? std::nullopt : source;
}

IpAddresses PeerConnectionManager::candidate_ips(const Peer& peer) const {
  IpAddresses candidates;
  const auto add = [&](const std::optional<asio::ip::address>& address) {
    if (address && candidates.size() < kMaxCandidateIps && std::ranges::count(candidates, *address) == 0)
      candidates.push_back(*address);
  };
  add(find_source_ip(peer));
  add(address_cache_.find(peer));
  for (const auto& [node, connection] : inbound_connections_) {
    const Hello& hello = connection->peer_hello();
    const auto reported = hello.peer_ips.find(peer.id);
    if (reported == hello.peer_ips.end() || hello.node_info.observer_only) continue;
    boost::system::error_code invalid;
    if (const auto address = asio::ip::make_address(reported->second, invalid); !invalid) add(address);
  }
  return candidates;
}

void PeerConnectionManager::cache_address(OutboundPeer& outbound) {
  const DialTarget& target = outbound.target;
  if (!has_host_name(target.peer)) return;
  address_cache_.update(target.peer, target.current_ip);
  if (const auto source = find_source_ip(target.peer); source && *source != target.current_ip)
    outbound.unreachable_source = source;
}

Task<> PeerConnectionManager::run_dial_loop(std::shared_ptr<OutboundPeer> outbound) {
  while (!outbound->stopped && !stopping_) {
    outbound->started_at = steady_now();
    outbound->redial_immediately = false;
    Hello sent_hello = make_hello(outbound->node());
    outbound->target.candidate_ips = candidate_ips(outbound->target.peer);
    outbound->target.try_headless_service = outbound->started_at - outbound->unconnected_since >= kServiceSearchDelay;
    auto channel = co_await dialer_.dial(outbound->target, ConnectionPurpose::messages, sent_hello);
    if (outbound->stopped || stopping_) break;
    bool rejected = false;
    if (channel) {
      outbound->denied_count = 0;
      outbound->delay = kMinRedialDelay;
      const SteadyTime connected = steady_now();
      rejected = co_await run_connection(outbound, *std::move(channel), std::move(sent_hello));
      outbound->started_at = steady_now();
      // The next attempt shows whether the process has ended.
      if (!rejected && outbound->started_at - connected >= kMaxRedialDelay) continue;
    } else if (!outbound->redial_immediately) {
      rejected = report_dial_failure(*outbound, channel.error());
      outbound->redial_failed = true;
      report_if_exited(*outbound, steady_now());
    }
    if (outbound->redial_immediately) continue;
    outbound->redial_timer.expires_at(outbound->started_at + (rejected ? kRejectedRedialDelay : outbound->delay));
    outbound->delay = std::min(2 * outbound->delay, kMaxRedialDelay);
    if (!outbound->stopped && !stopping_) co_await wait_for(outbound->redial_timer);
  }
}

// Reports a failed attempt. True when the other node rejects this one.
bool PeerConnectionManager::report_dial_failure(OutboundPeer& outbound, const Error& error) {
  const bool unreachable = error.code == Code::unavailable || error.code == Code::timeout;
  outbound.denied_count = unreachable ? 0 : outbound.denied_count + 1;
  if (unreachable && steady_now() - outbound.warned_at >= kDialWarningInterval) {
    outbound.warned_at = steady_now();
    kLog.warn("cannot connect to a node", {{"error", error}});
  }
  // A node that stops during the handshake can look as if it rejected the secret, but not twice in a row.
  if (unreachable || (error.code == Code::permission_denied && outbound.denied_count < 2)) return false;
  receiver_.on_rejected_by_peer(outbound.target.peer, error);
  return true;
}

void PeerConnectionManager::report_if_exited(OutboundPeer& outbound, SteadyTime now) {
  if (!outbound.disconnected_at || stopping_ || inbound_connections_.contains(outbound.node())) return;
  if (!outbound.redial_failed && now - *outbound.disconnected_at < connection_timeout_ / kRedialTimeoutDivisor) return;
  outbound.disconnected_at.reset();
  receiver_.on_peer_exited(outbound.node());
}

// Runs until the connection ends. True when one side rejects the other.
Task<bool> PeerConnectionManager::run_connection(std::shared_ptr<OutboundPeer> outbound,
                                                 std::unique_ptr<SecureChannel> channel, Hello sent_hello) {
  const Peer& peer = outbound->target.peer;
  const Hello& remote = channel->peer_hello();
  if (remote.rejection) {
    receiver_.on_rejected_by_peer({remote.node_info.node_id, peer.address}, *remote.rejection);
    co_return true;
  }
  if (remote.node_info.node_id != peer.id) {
    receiver_.on_rejected_by_peer(
        peer, errors::OtherNodeAtAddress{
                  .address = peer.address, .found = remote.node_info.node_id.text(), .expected = peer.id.text()});
    co_return true;
  }
  auto accepted = validate_hello(remote);
  if (accepted && co_await is_node_id_taken(peer.id, remote.incarnation_id))
    accepted = fail(node_id_taken_error(remote));
  if (outbound->stopped || stopping_) co_return false;

  const auto queue = accepted ? queues_.open(peer.id) : nullptr;
  const auto connection = std::make_shared<PeerConnection>(io_, std::move(channel), std::move(sent_hello), *this,
                                                           queues_, queue, connection_timeout_, clock_);
  tasks_.spawn("speak to a node", PeerConnection::run_send_loop(connection));
  if (!accepted) {
    report_cluster_mismatch(remote.node_info);
    connection->reject(accepted.error());
    co_await PeerConnection::run_receive_loop(connection);
    co_return true;
  }
  outbound->connection = connection;
  outbound->disconnected_at.reset();
  cache_address(*outbound);
  // The connection of the node's previous process, if it was restarted.
  if (const auto in = inbound_connections_.find(peer.id);
      in != inbound_connections_.end() &&
      in->second->peer_hello().incarnation_id != connection->peer_hello().incarnation_id) {
    in->second->close();
  }
  outbound->warned_at = {};
  kLog.info("connected to a node", {{"node", peer.id.text()}, {"address", peer.address}});
  receiver_.on_hello(connection->peer_hello().node_info);
  broadcast_hello();
  connection->ping();
  co_await PeerConnection::run_receive_loop(connection);

  queues_.close(peer.id, queue);
  outbound->connection.reset();
  outbound->unconnected_since = steady_now();
  if (stopping_) co_return false;
  const auto newer = outbound_peers_.find(peer.id);
  if (newer == outbound_peers_.end() || !newer->second->connection) {
    kLog.info("lost the connection to a node",
              {{"node", peer.id.text()}, {"address", peer.address}, {"reason", connection->close_reason()}});
    receiver_.on_disconnected(peer.id);
  }
  outbound->rejected_incarnation_id = connection->was_rejected() ? connection->peer_hello().incarnation_id : "";
  if (!connection->was_rejected()) {
    outbound->disconnected_at = steady_now();
    outbound->redial_failed = false;
  }
  co_return connection->was_rejected();
}

// --- PeerConnection::Delegate ---

void PeerConnectionManager::on_message(PeerConnection& connection, std::string message) {
  if (!stopping_) receiver_.on_message(connection.peer_id(), std::move(message));
}

void PeerConnectionManager::on_partial_message(PeerConnection& connection) {
  if (!stopping_) receiver_.on_partial_message(connection.peer_id());
}

Result<> PeerConnectionManager::on_hello_changed(PeerConnection& connection) {
  if (stopping_) return {};
  TRYV(validate_hello(connection.peer_hello()));
  receiver_.on_hello(connection.peer_hello().node_info);
  update_dial_back(connection.peer_id());
  return {};
}

void PeerConnectionManager::on_rejected(PeerConnection& connection, const Error& error) {
  if (!stopping_)
    receiver_.on_rejected_by_peer({connection.peer_id(), connection.peer_hello().node_info.address}, error);
}

// --- all connections ---

void PeerConnectionManager::send_queued_messages() {
  for (const auto& [node, outbound] : outbound_peers_) {
    if (outbound->connection) outbound->connection->wake_sender();
  }
}

void PeerConnectionManager::tick(SteadyTime now) {
  if (now - last_ping_at_ >= connection_timeout_ / kPingsPerTimeout) {
    last_ping_at_ = now;
    for (const auto& [node, outbound] : outbound_peers_) {
      if (outbound->connection) outbound->connection->ping();
    }
  }
  for (const auto& [node, connection] : inbound_connections_)
    connection->close_if_idle(kIdleTimeoutFactor * connection_timeout_, now);
  for (const auto& [node, outbound] : outbound_peers_)
    report_if_exited(*outbound, now);
}

void PeerConnectionManager::stop() {
  stopping_ = true;
  for (const auto& [node, outbound] : outbound_peers_) {
    outbound->redial_timer.cancel();
    outbound->target.cancel_dial();
  }
}

}  // namespace cc::consensus
