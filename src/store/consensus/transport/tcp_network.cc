#include <pthread.h>
#include <signal.h>

#include <atomic>
#include <optional>
#include <thread>
#include <utility>

#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/thread_pool.hpp>
#include <fmt/format.h>

#include "base/async/inbox.h"
#include "base/clock.h"
#include "base/crypto/certificate.h"
#include "base/system/host_port.h"
#include "base/system/thread_name.h"
#include "base/text/text.h"
#include "store/consensus/logger.h"
#include "store/consensus/transport/dialer.h"
#include "store/consensus/transport/errors.h"
#include "store/consensus/transport/network.h"
#include "store/consensus/transport/peer_connection_manager.h"
#include "store/consensus/transport/send_queues.h"
#include "store/consensus/transport/snapshot_transfer.h"
#include "store/consensus/transport/unauthenticated_connections.h"

namespace cc::consensus {
namespace {

using asio::ip::tcp;
using boost::system::error_code;
using std::chrono::milliseconds;
using Acceptor = asio::basic_socket_acceptor<tcp, asio::io_context::executor_type>;
using DoneCallback = std::move_only_function<void(Result<>)>;

constexpr std::chrono::seconds kAuthenticationTimeout{2};
constexpr milliseconds kAcceptPause{100};
constexpr std::size_t kWorkers = 2;
constexpr int kStallTimeoutFactor = 4;  // multiple of the timeout after which a file transfer without progress ends

Result<TlsContextPtr> load_node_tls(const NetworkOptions& options, const NodeId& self) {
  TRY(auto tls, load_tls_context(options.tls_certificate_file, options.tls_key_file, options.tls_ca_file,
                                 options.cluster_secret, options.previous_cluster_secret));
  if (const auto certificate = certificate_info(tls->native_handle());
      certificate && !certificate->has_subject_name(self.text()))
    return fail(
        errors::RaftCertificateMissingNodeId{.file = options.tls_certificate_file.string(), .node = self.text()});
  return tls;
}

// Returns Timestamp() if there is no certificate.
Timestamp tls_expiry(const TlsContextPtr& tls) {
  return certificate_expiry(tls->native_handle()).value_or(Timestamp());
}

// Everything runs on the network thread, "cc-peers".
class TcpNetwork final : public Network {
 public:
  TcpNetwork(NetworkOptions options, TlsContextPtr tls, NodeInfo self, Receiver& receiver)
      : options_(std::move(options)),
        node_(self.node_id),
        tls_(std::move(tls)),
        expires_(tls_expiry(tls_)),
        dialer_(io_, node_sockets_, tls_, options_.cluster_secret, options_.timeout),
        connections_(io_, tasks_, dialer_, queues_, unauthenticated_, std::move(self), receiver, options_.timeout,
                     options_.clock, options_.address_cache_file) {}
  ~TcpNetwork() override;

  Result<> listen();
  void start();

  void set_peers(std::vector<Peer> peers) override {
    inbox_.post([this, peers = std::move(peers)] { connections_.set_peers(peers); });
  }
  void set_local_info(NodeInfo self) override {
    inbox_.post([this, self = std::move(self)]() mutable { connections_.set_local_info(std::move(self)); });
  }
  void reject_peer(NodeId node, Error error) override {
    inbox_.post([this, node = std::move(node), error = std::move(error)] { connections_.reject_peer(node, error); });
  }
  void send(NodeId to, std::string message) override;
  void fetch_file(const Peer& from, std::string name, Path destination, DoneCallback callback) override {
    inbox_.post([this, from, name = std::move(name), destination = std::move(destination),
                 callback = std::move(callback)]() mutable {
      tasks_.spawn("fetch a file",
                   fetch_and_notify(from, std::move(name), std::move(destination), std::move(callback)));
    });
  }
  Result<> reload_tls() override {
    TRY(auto tls, load_node_tls(options_, node_));
    if (has_certificate(*tls)) {
      auto accepted =
          check_renewed_certificate_dates(certificate_expiry(), tls->native_handle(), SystemClock().wall_time());
      if (!accepted) return fail(std::move(accepted).error().with_context(options_.tls_certificate_file.string()));
    }
    expires_ = tls_expiry(tls);
    inbox_.post([this, tls = std::move(tls)]() mutable { tls_ = std::move(tls); });
    return {};
  }
  std::optional<Timestamp> certificate_expiry() const override {
    const Timestamp expires = expires_;
    return expires == Timestamp() ? std::nullopt : std::optional(expires);
  }

 private:
  error_code listen_on(const tcp::endpoint& endpoint);
  void run();
  void stop();
  Task<> accept();
  Task<> sweep();
  Task<> serve(Socket socket, std::string address);
  Task<> serve_file(std::unique_ptr<SecureChannel> channel);
  Task<> fetch_and_notify(Peer from, std::string name, Path destination, DoneCallback callback);
  Task<Result<>> fetch_from(Peer from, std::string name, Path destination);
  asio::thread_pool& workers() {
    // They are created here, so that they inherit the blocked signals.
    if (!workers_) set_pool_thread_names(workers_.emplace(kWorkers), kWorkers, "cc-transfer");
    return *workers_;
  }

  const NetworkOptions options_;
  const NodeId node_;
  TlsContextPtr tls_;
  std::atomic<Timestamp> expires_;  // expiry of the certificate in tls_
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_ = asio::make_work_guard(io_);
  TaskGroup tasks_{io_.get_executor()};
  Inbox<std::move_only_function<void()>> inbox_{io_, [](auto job) { job(); }};
  NodeSocketRegistry node_sockets_;
  UnauthenticatedConnections unauthenticated_;
  SendQueues queues_;
  Dialer dialer_;
  PeerConnectionManager connections_;
  Acceptor acceptor_{io_};
  asio::steady_timer sweep_timer_{io_};
  std::optional<asio::thread_pool> workers_;
  bool stopping_ = false;
  std::thread thread_;
};

// --- start and stop ---

// "::" includes IPv4, and falls back to IPv4 alone on a kernel without IPv6.
error_code TcpNetwork::listen_on(const tcp::endpoint& endpoint) {
  const bool is_wildcard = endpoint.address() == asio::ip::address_v6::any();
  error_code error;
  acceptor_.close(error);
  acceptor_.open(endpoint.protocol(), error);
  if (is_wildcard && error == asio::error::address_family_not_supported) return listen_on({tcp::v4(), endpoint.port()});
  if (!error) acceptor_.set_option(Acceptor::reuse_address(true), error);
  if (!error && is_wildcard) acceptor_.set_option(asio::ip::v6_only(false), error);
  if (!error) acceptor_.bind(endpoint, error);
  if (!error) acceptor_.listen(Acceptor::max_listen_connections, error);
  return error;
}

Result<> TcpNetwork::listen() {
  TRY(const HostAndPort host_port, parse_host_and_port(options_.listen_address));
  error_code error;
  tcp::endpoint endpoint(asio::ip::make_address(host_port.host, error), host_port.port);
  const bool is_name = error.failed();
  if (is_name) {
    const auto found =
        tcp::resolver(io_).resolve(host_port.host, std::to_string(host_port.port), tcp::resolver::passive, error);
    if (!error && !found.empty()) endpoint = found.begin()->endpoint();
  }
  const bool unresolved = error.failed();
  if (!unresolved) error = listen_on(endpoint);
  // A new pod's name is unknown, or resolves to its old address, until DNS caches expire.
  if (is_name && options_.allow_wildcard_bind_fallback &&
      (unresolved || error == boost::system::errc::address_not_available)) {
    kLog.warn(
        "the name of this node does not resolve to this machine yet; listening on all addresses for the other nodes",
        {{"address", options_.listen_address}, {"reason", error.message()}});
    error = listen_on({tcp::v6(), host_port.port});
  }
  if (!error) return {};
  return fail(errors::RaftListenFailed{.address = options_.listen_address,
                                       .cause = error.message(),
                                       .remedy = error == asio::error::address_in_use
                                                     ? LocalizedMessage(errors::RaftChooseOtherPort{})
                                                     : LocalizedMessage(errors::RaftUseLocalAddress{})});
}

void TcpNetwork::start() {
  thread_ = std::thread([this] { run(); });
}

void TcpNetwork::run() {
  sigset_t all_signals;
  sigfillset(&all_signals);
  pthread_sigmask(SIG_BLOCK, &all_signals, nullptr);  // signals are for the main thread
  set_thread_name("cc-peers");
  tasks_.spawn("accept nodes", accept());
  tasks_.spawn("look after connections", sweep());
  io_.run();
  if (workers_) workers_->join();
}

TcpNetwork::~TcpNetwork() {
  if (!thread_.joinable()) return;
  inbox_.post([this] { stop(); });
  thread_.join();
}

// Every task ends when its pending operation is cancelled.
void TcpNetwork::stop() {
  stopping_ = true;
  error_code ignored;
  acceptor_.close(ignored);
  sweep_timer_.cancel();
  connections_.stop();
  node_sockets_.close_all();
  work_.reset();
}

Task<> TcpNetwork::sweep() {
  const milliseconds interval = std::clamp(options_.timeout / 8, milliseconds(10), milliseconds(100));
  while (!stopping_) {
    sweep_timer_.expires_after(interval);
    error_code ignored;
    co_await sweep_timer_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    node_sockets_.check_timeouts(steady_now());
    connections_.tick(steady_now());
  }
}

// --- messages ---

void TcpNetwork::send(NodeId to, std::string message) {
  if (message.size() > kMaxMessageBytes) {
    kLog.error("dropped a message to a node: it is too long", {{"node", to.text()}, {"bytes", message.size()}});
    return;
  }
  if (!queues_.enqueue(to, std::move(message))) return;
  asio::post(io_, [this] {
    queues_.clear_pending_wakeup();
    connections_.send_queued_messages();
  });
}

// --- incoming connections ---

Task<> TcpNetwork::accept() {
  while (!stopping_) {
    Socket socket(io_);
    tcp::endpoint peer;
    error_code error;
    co_await acceptor_.async_accept(socket, peer, asio::redirect_error(asio::use_awaitable, error));
    if (stopping_) co_return;
    if (!error) {
      tasks_.spawn("serve a connection", serve(std::move(socket), unmap_ipv4(peer.address()).to_string()));
      continue;
    }
    if (error == asio::error::connection_aborted) continue;
    unauthenticated_.log_rate_limited_warning("any", fmt::format("connections cannot be accepted: {}", error.message()),
                                              steady_now());
    asio::steady_timer pause(io_, kAcceptPause);
    co_await pause.async_wait(asio::redirect_error(asio::use_awaitable, error));
  }
}

Task<> TcpNetwork::serve(Socket socket, std::string address) {
  auto node_socket = std::make_unique<NodeSocket>(std::move(socket), node_sockets_, tls_);
  std::optional<UnauthenticatedConnections::Slot> slot(std::in_place, unauthenticated_, *node_socket, address);
  node_socket->set_tcp_ack_timeout(options_.timeout);
  node_socket->set_deadline(steady_now() + kAuthenticationTimeout);
  auto channel =
      co_await SecureChannel::accept(std::move(node_socket), options_.cluster_secret, options_.previous_cluster_secret);
  slot.reset();
  if (stopping_) co_return;
  if (!channel) {
    unauthenticated_.log_rate_limited_warning(address, channel.error().message, steady_now());
  } else if ((*channel)->purpose() == ConnectionPurpose::file_transfer) {
    co_await serve_file(*std::move(channel));
  } else {
    co_await connections_.serve_inbound(*std::move(channel), std::move(address));
  }
}

// --- files ---

Task<> TcpNetwork::serve_file(std::unique_ptr<SecureChannel> channel) {
  const NodeId node = channel->peer_hello().node_info.node_id;
  Hello self = connections_.make_hello(node);
  if (auto accepted = connections_.validate_hello(channel->peer_hello()); !accepted)
    self.rejection = std::move(accepted).error();
  const bool rejected = self.rejection.has_value();
  if (!co_await channel->send_hello(self)) co_return;
  if (rejected) {
    co_await channel->node_socket().shutdown_and_drain(kAuthenticationTimeout);
    co_return;
  }
  channel->node_socket().set_tcp_ack_timeout(kStallTimeoutFactor * options_.timeout);
  channel->node_socket().set_stall_timeout(kStallTimeoutFactor * options_.timeout);
  channel->node_socket().set_deadline(std::nullopt);
  if (auto sent = co_await send_snapshot_file(*channel, options_.snapshot_dir, workers()); !sent && !stopping_) {
    kLog.warn("sending a file to another node failed", {{"node", node.text()}, {"error", sent.error()}});
  }
}

Task<> TcpNetwork::fetch_and_notify(Peer from, std::string name, Path destination, DoneCallback callback) {
  auto result = co_await fetch_from(from, name, std::move(destination));
  if (!result)
    result = fail(std::move(result).error().with_context(errors::PeerFetchFile{.name = escape_unprintable(name, 40)}));
  callback(std::move(result));
}

Task<Result<>> TcpNetwork::fetch_from(Peer from, std::string name, Path destination) {
  if (!is_snapshot_file_name(name)) co_return fail(errors::PeerFileNameInvalid{});
  DialTarget target(from);
  target.candidate_ips = connections_.candidate_ips(from);
  CO_TRY(const auto channel,
         co_await dialer_.dial(target, ConnectionPurpose::file_transfer, connections_.make_hello(from.id)));
  const Hello& remote = channel->peer_hello();
  if (remote.rejection) co_return std::unexpected(*remote.rejection);
  CO_TRYV(connections_.validate_hello(remote));
  if (remote.node_info.node_id != from.id) {
    co_return fail(errors::FileSourceIsOtherNode{.address = from.address, .node = remote.node_info.node_id.text()});
  }
  channel->node_socket().set_stall_timeout(kStallTimeoutFactor * options_.timeout);
  auto result = co_await receive_snapshot_file(*channel, name, destination, options_.timeout, workers());
  if (!result) co_return fail(std::move(result).error().with_context(describe_peer(from)));
  co_return result;
}

}  // namespace

Result<std::unique_ptr<Network>> make_tcp_network(NetworkOptions options, NodeInfo local_info,
                                                  Network::Receiver& receiver) {
  if (options.cluster_secret.empty()) {
    return fail(errors::RaftSecretNeeded{});
  }
  TRY(auto tls, load_node_tls(options, local_info.node_id));
  auto network = std::make_unique<TcpNetwork>(std::move(options), std::move(tls), std::move(local_info), receiver);
  TRYV(network->listen());
  network->start();
  return network;
}

}  // namespace cc::consensus
