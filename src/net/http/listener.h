// The listening socket of one I/O thread. All I/O threads share the port through SO_REUSEPORT. Not thread-safe.
//
// When thousands of clients connect simultaneously, the kernel's backlog overflows, and dropped clients retry with
// growing delays. The listener therefore drains the backlog into its own queue, and dispatches only a few connections
// per event loop iteration. Those finish their handshakes in time, and established connections are still served.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "net/http/resource_usage.h"
#include "net/http/transport/transport.h"

namespace cc::http {

class Listener {
 public:
  using AcceptCallback = std::function<void(Socket socket, std::string remote_address)>;

  // All three arguments must outlive the listener. Queued connections count against `usage`.
  Listener(asio::io_context& context, ResourceUsage& usage, const Clock& clock)
      : io_(context), usage_(usage), clock_(clock), acceptor_(context) {}
  ~Listener() { close(); }
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  // Fails with unavailable if another process uses the port. The error points the operator to `port_setting_name`.
  Result<> open(const std::string& host, std::uint16_t port, std::string_view port_setting_name);
  std::uint16_t port() const { return port_; }
  Task<> run_accept_loop(AcceptCallback on_accepted);  // Runs until close() or cancellation.
  void close();                                        // Also closes the queued connections.

 private:
  struct PendingConnection {
    Socket socket;
    std::string remote_address;
  };
  void drain_backlog();
  Task<> dispatch_pending(const AcceptCallback& on_accepted);

  asio::io_context& io_;
  ResourceUsage& usage_;
  const Clock& clock_;
  asio::basic_socket_acceptor<asio::ip::tcp, asio::io_context::executor_type> acceptor_;
  std::optional<asio::ip::tcp::endpoint> endpoint_;  // Set while listening.
  std::uint16_t port_ = 0;
  std::deque<PendingConnection> pending_connections_;
};

}  // namespace cc::http
