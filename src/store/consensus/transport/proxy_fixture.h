// Test helpers: a raw TCP client, and a proxy that can inspect, alter or pause the traffic between two nodes.
#pragma once

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <gtest/gtest.h>

#include "base/system/host_port.h"
#include "store/consensus/transport/tls.h"

namespace cc::consensus {

// A connection to a node, from a client that is not a node.
class RawTcpClient {
 public:
  using tcp = boost::asio::ip::tcp;
  explicit RawTcpClient(const std::string& address) {
    const auto host_port = parse_host_and_port(address).value();
    boost::system::error_code error;
    socket_.connect({boost::asio::ip::make_address(host_port.host), host_port.port}, error);
    EXPECT_FALSE(error) << error.message();
  }
  void send(std::string_view bytes) { ::send(socket_.native_handle(), bytes.data(), bytes.size(), MSG_NOSIGNAL); }
  std::string read_until_closed() {
    std::string data;
    for (;;) {
      char chunk[4096];
      const ssize_t bytes_read = ::recv(socket_.native_handle(), chunk, sizeof chunk, 0);
      if (bytes_read <= 0) return data;
      data.append(chunk, static_cast<std::size_t>(bytes_read));
    }
  }
  // Starts TLS, requesting `alpn_protocol` through ALPN unless it is empty.
  boost::system::error_code handshake(TlsContext& context, std::string_view alpn_protocol) {
    tls_.emplace(socket_, context);
    const std::string list = static_cast<char>(alpn_protocol.size()) + std::string(alpn_protocol);
    if (!alpn_protocol.empty()) {
      SSL_set_alpn_protos(tls_->native_handle(), reinterpret_cast<const unsigned char*>(list.data()),
                          static_cast<unsigned>(list.size()));
    }
    boost::system::error_code error;
    tls_->handshake(boost::asio::ssl::stream_base::client, error);
    return error;
  }
  boost::asio::ssl::stream<tcp::socket&>& tls() { return *tls_; }  // requires: handshake()

 private:
  boost::asio::io_context io_;
  tcp::socket socket_{io_};
  std::optional<boost::asio::ssl::stream<tcp::socket&>> tls_;
};

class InterceptingProxy {
 public:
  using tcp = boost::asio::ip::tcp;
  // Called on a proxy thread with the data of both directions, which it may modify. Returns false to close the
  // connection after forwarding this data.
  using Interceptor = std::function<bool(bool from_dialer, std::string& bytes)>;

  InterceptingProxy(std::string listen_address, std::string upstream_address, Interceptor interceptor = {})
      : upstream_address_(std::move(upstream_address)), interceptor_(std::move(interceptor)) {
    const auto host_port = parse_host_and_port(listen_address).value();
    const tcp::endpoint endpoint(boost::asio::ip::make_address(host_port.host), host_port.port);
    acceptor_.open(endpoint.protocol());
    acceptor_.set_option(tcp::acceptor::reuse_address(true));
    acceptor_.bind(endpoint);
    acceptor_.listen();
    accept_thread_ = std::jthread([this](std::stop_token stop) {
      std::list<std::jthread> threads;
      while (!stop.stop_requested()) {
        pollfd waiting{.fd = acceptor_.native_handle(), .events = POLLIN, .revents = 0};
        if (::poll(&waiting, 1, 10) <= 0) continue;
        auto dialer = std::make_shared<tcp::socket>(acceptor_.accept());
        threads.emplace_back([this, dialer](std::stop_token relay_stop) { relay(*dialer, relay_stop); });
      }
    });
  }

  std::atomic<bool> paused = false;  // forwards and receives nothing

 private:
  void relay(tcp::socket& dialer, std::stop_token stop) {
    const auto host_port = parse_host_and_port(upstream_address_).value();
    boost::asio::io_context io;
    tcp::socket node(io);
    boost::system::error_code error;
    node.connect({boost::asio::ip::make_address(host_port.host), host_port.port}, error);
    while (!error && !stop.stop_requested()) {
      pollfd fds[2] = {{.fd = dialer.native_handle(), .events = POLLIN, .revents = 0},
                       {.fd = node.native_handle(), .events = POLLIN, .revents = 0}};
      if (paused) {
        ::poll(nullptr, 0, 5);
        continue;
      }
      if (::poll(fds, 2, 5) <= 0 || paused) continue;
      for (const bool from_dialer : {true, false}) {
        if (fds[from_dialer ? 0 : 1].revents == 0) continue;
        char chunk[16384];
        const ssize_t bytes_read = ::recv(fds[from_dialer ? 0 : 1].fd, chunk, sizeof chunk, 0);
        if (bytes_read <= 0) return;
        std::string bytes(chunk, static_cast<std::size_t>(bytes_read));
        const bool keep_open = !interceptor_ || interceptor_(from_dialer, bytes);
        const int other = fds[from_dialer ? 1 : 0].fd;
        for (std::string_view rest = bytes; !rest.empty();) {
          const ssize_t written = ::send(other, rest.data(), rest.size(), MSG_NOSIGNAL);
          if (written <= 0) return;
          rest.remove_prefix(static_cast<std::size_t>(written));
        }
        if (!keep_open) return;
      }
    }
  }

  const std::string upstream_address_;
  const Interceptor interceptor_;
  boost::asio::io_context io_;
  tcp::acceptor acceptor_{io_};
  std::jthread accept_thread_;
};

}  // namespace cc::consensus
