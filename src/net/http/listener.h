// A listening socket of one I/O thread. The threads of this process share the port (SO_REUSEPORT).
#pragma once

#include <cstdint>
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
#include "net/http/transport/transport.h"

namespace cc::http {

class Listener {
 public:
  using OnAccepted = std::function<void(Socket socket, std::string remote_address)>;

  Listener(asio::io_context& context, const Clock& clock) : io_(context), clock_(clock), acceptor_(context) {}
  ~Listener() { leave_port(); }
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  // unavailable when the port is in use. `port_setting`: the setting that an error message names.
  Result<> open(const std::string& host, std::uint16_t port, std::string_view port_setting);
  std::uint16_t port() const { return port_; }
  Task<> accept(OnAccepted on_accepted);  // runs until close() or cancellation
  void close();

 private:
  void leave_port();

  asio::io_context& io_;
  const Clock& clock_;
  asio::basic_socket_acceptor<asio::ip::tcp, asio::io_context::executor_type> acceptor_;
  std::optional<asio::ip::tcp::endpoint> endpoint_;  // set while it listens
  std::uint16_t port_ = 0;
};

}  // namespace cc::http
