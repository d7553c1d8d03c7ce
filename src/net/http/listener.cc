#include "net/http/listener.h"

#include <sys/socket.h>

#include <limits>
#include <map>
#include <utility>

#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>

#include "base/mutex.h"
#include "net/http/errors.h"
#include "net/http/logger.h"
#include "net/http/proxy/forwarded_headers.h"

namespace cc::http {
namespace {

using asio::ip::tcp;

constexpr std::chrono::milliseconds kAcceptBackoff{100};
constexpr std::chrono::seconds kAcceptErrorLogInterval{10};
constexpr int kAcceptBatchSize = 8;  // their TLS handshakes take a few milliseconds

// "::" includes IPv4, whatever net.ipv6.bindv6only says.
template <class Acceptor>
void open_acceptor(Acceptor& acceptor, const tcp::endpoint& endpoint, boost::system::error_code& error) {
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error && endpoint.address().is_v6()) acceptor.set_option(asio::ip::v6_only(false), error);
}

bool has_ipv6(asio::io_context& context) {
  boost::system::error_code error;
  tcp::acceptor(context).open(tcp::v6(), error);
  return error != asio::error::address_family_not_supported;
}

Result<tcp::endpoint> resolve_endpoint(asio::io_context& context, const std::string& host, std::uint16_t port) {
  boost::system::error_code error;
  if (const auto address = asio::ip::make_address(host, error); !error) {
    if (address.is_unspecified() && address.is_v6() && !has_ipv6(context)) return tcp::endpoint(tcp::v4(), port);
    return tcp::endpoint(address, port);
  }
  tcp::resolver resolver(context);
  const auto found = resolver.resolve(host, std::to_string(port), tcp::resolver::passive, error);
  if (error || found.empty()) {
    return fail(errors::ListenHostInvalid{.host = host, .cause = error.message()});
  }
  return found.begin()->endpoint();
}

// SO_REUSEPORT lets the I/O threads of this process share a port, but a second process could also take half of the
// connections. So the first listener of this process checks that the port is free.
class PortRegistry {
 public:
  bool check_available(const tcp::endpoint& endpoint, boost::system::error_code& error) {
    const MutexLock lock(mutex_);
    if (endpoint.port() != 0 && !ports_.contains(endpoint)) {
      asio::io_context probe_context;
      tcp::acceptor probe(probe_context);
      open_acceptor(probe, endpoint, error);
      if (!error) probe.bind(endpoint, error);
      if (error) return false;
    }
    return true;
  }
  void acquire(const tcp::endpoint& endpoint) {
    const MutexLock lock(mutex_);
    ++ports_[endpoint];
  }
  void release(const tcp::endpoint& endpoint) {
    const MutexLock lock(mutex_);
    if (--ports_[endpoint] == 0) ports_.erase(endpoint);
  }

 private:
  Mutex mutex_;
  std::map<tcp::endpoint, int> ports_ GUARDED_BY(mutex_);
};

PortRegistry& port_registry() {
  static PortRegistry ports;
  return ports;
}

}  // namespace

Result<> Listener::open(const std::string& host, std::uint16_t port, std::string_view port_setting_name) {
  TRY(const tcp::endpoint endpoint, resolve_endpoint(io_, host, port));
  boost::system::error_code error;
  const auto listen_error = [&] {
    const LocalizedMessage advice =
        error == asio::error::address_in_use ? LocalizedMessage(errors::ListenPortInUse{.setting = port_setting_name})
        : error == boost::system::errc::address_not_available ? LocalizedMessage(errors::ListenUseLocalAddress{})
        : error == asio::error::access_denied
            ? LocalizedMessage(errors::ListenLowPort{.setting = port_setting_name})
            : LocalizedMessage(errors::ListenCorrectAddress{.setting = port_setting_name});
    const std::string address = endpoint.address().to_string();
    return fail(errors::ListenFailed{.address = endpoint.address().is_v6() ? "[" + address + "]" : address,
                                     .port = endpoint.port(),
                                     .cause = error.message(),
                                     .remedy = advice});
  };
  if (!port_registry().check_available(endpoint, error)) return listen_error();
  open_acceptor(acceptor_, endpoint, error);
  if (error) return listen_error();
  const int on = 1;
  const int socket = acceptor_.native_handle();
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
  acceptor_.set_option(tcp::no_delay(true), error);  // accepted sockets inherit it
  // Without it, Asio's accept() blocks after an aborted connection, also on a non-blocking socket.
  acceptor_.set_option(asio::socket_base::enable_connection_aborted(true), error);
  acceptor_.bind(endpoint, error);
  if (error) return listen_error();
  acceptor_.listen(std::numeric_limits<int>::max(), error);  // the kernel reduces it to net.core.somaxconn
  if (!error) acceptor_.non_blocking(true, error);
  if (error) return listen_error();
  endpoint_ = acceptor_.local_endpoint(error);
  if (error) return listen_error();
  port_ = endpoint_->port();
  port_registry().acquire(*endpoint_);
  return {};
}

Task<> Listener::run_accept_loop(AcceptCallback on_accepted) {
  SteadyTime last_logged_at{};
  while (acceptor_.is_open()) {
    Socket socket(io_);
    tcp::endpoint peer;
    boost::system::error_code error;
    co_await acceptor_.async_accept(socket, peer, asio::redirect_error(asio::use_awaitable, error));
    if (error == asio::error::operation_aborted || !acceptor_.is_open()) co_return;
    if (!error) {
      on_accepted(std::move(socket), format_ip(peer.address()));
      drain_backlog();
      if (!pending_connections_.empty()) co_await dispatch_pending(on_accepted);
      continue;
    }
    if (error == asio::error::connection_aborted) continue;
    // No file descriptors or memory left: existing connections continue, and new ones wait in the kernel.
    if (const SteadyTime now = clock_.now(); now - last_logged_at > kAcceptErrorLogInterval) {
      last_logged_at = now;
      kLog.error("cannot accept connections; raise the limit of open files if it is too low",
                 {{"reason", error.message()}, {"port", port_}});
    }
    asio::steady_timer pause(io_, kAcceptBackoff);
    co_await pause.async_wait(asio::redirect_error(asio::use_awaitable, error));
    if (error) co_return;
  }
}

// Stays well below the limit of connections: near it, the servers decide about each new one.
void Listener::drain_backlog() {
  while (usage_.connection_count.load(std::memory_order_relaxed) < usage_.max_connections / 4 * 3) {
    Socket socket(io_);
    tcp::endpoint peer;
    boost::system::error_code error;
    acceptor_.accept(socket, peer, error);
    if (error) return;  // Usually the backlog is empty. run_accept_loop() reports other errors.
    pending_connections_.push_back({.socket = std::move(socket), .remote_address = format_ip(peer.address())});
    usage_.connection_count.fetch_add(1, std::memory_order_relaxed);
  }
}

Task<> Listener::dispatch_pending(const AcceptCallback& on_accepted) {
  while (!pending_connections_.empty()) {
    co_await asio::post(io_, asio::use_awaitable);
    for (int count = 0; count < kAcceptBatchSize && !pending_connections_.empty(); ++count) {
      PendingConnection next = std::move(pending_connections_.front());
      pending_connections_.pop_front();
      usage_.connection_count.fetch_sub(1, std::memory_order_relaxed);
      on_accepted(std::move(next.socket), std::move(next.remote_address));
    }
    drain_backlog();
  }
}

void Listener::close() {
  boost::system::error_code ignored;
  acceptor_.close(ignored);
  usage_.connection_count.fetch_sub(pending_connections_.size(), std::memory_order_relaxed);
  pending_connections_.clear();
  if (endpoint_) port_registry().release(*endpoint_);
  endpoint_.reset();
}

}  // namespace cc::http
