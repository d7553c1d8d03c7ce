// A test fixture that runs an HTTP server on its own thread, and a client that sends arbitrary bytes.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <gtest/gtest.h>

#include "base/async/wait_fixture.h"
#include "base/clock.h"
#include "net/http/router.h"
#include "net/http/server.h"

namespace cc::http {

struct RawResponse {
  unsigned status = 0;
  std::string head, body;

  std::string header(const std::string& name) const {
    const auto pos = head.find("\r\n" + name + ": ");
    if (pos == std::string::npos) return "";
    const auto start = pos + name.size() + 4;
    return head.substr(start, head.find("\r\n", start) - start);
  }
  bool has_header(const std::string& name) const { return head.contains("\r\n" + name + ": "); }
};

// A blocking TCP client that fails the test if a read takes more than 20 seconds.
class RawClient {
 public:
  // `source_ip` must be in 127.0.0.0/8, in host byte order.
  explicit RawClient(std::uint16_t port, in_addr_t source_ip = INADDR_LOOPBACK)
      : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    if (source_ip != INADDR_LOOPBACK) {
      address.sin_addr.s_addr = htonl(source_ip);
      ::bind(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address);
    }
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const timeval timeout{.tv_sec = 20, .tv_usec = 0};
    ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    ::setsockopt(socket_, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    const int on = 1;
    ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    connected_ = ::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  }
  ~RawClient() { close(); }
  RawClient(const RawClient&) = delete;
  RawClient& operator=(const RawClient&) = delete;

  bool is_connected() const { return connected_; }
  int socket() const { return socket_; }

  bool send(std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t written = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (written <= 0) return false;
      bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    return true;
  }
  void send_byte_by_byte(std::string_view bytes) {
    for (const char c : bytes)
      send({&c, 1});
  }
  void shutdown_write() { ::shutdown(socket_, SHUT_WR); }
  void close() {
    if (socket_ >= 0) ::close(socket_);
    socket_ = -1;
  }
  void close_with_reset() {
    const linger hard{.l_onoff = 1, .l_linger = 0};
    ::setsockopt(socket_, SOL_SOCKET, SO_LINGER, &hard, sizeof hard);
    close();
  }

  // Appends more bytes to the buffer. Returns false if the server has closed the connection.
  bool fill_buffer() {
    char buffer[65536];
    const ssize_t bytes_read = ::recv(socket_, buffer, sizeof buffer, 0);
    if (bytes_read < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) {
      ADD_FAILURE() << "the server neither answered nor closed; received so far: " << received_;
    }
    if (bytes_read <= 0) return false;
    received_.append(buffer, static_cast<std::size_t>(bytes_read));
    return true;
  }
  std::string read_until(std::string_view delimiter) {
    for (;;) {
      if (const auto pos = received_.find(delimiter); pos != std::string::npos) return take(pos + delimiter.size());
      if (!fill_buffer()) return take(received_.size());
    }
  }
  std::string read_bytes(std::size_t count) {
    while (received_.size() < count && fill_buffer()) {
    }
    return take(std::min(count, received_.size()));
  }
  // Receives everything until the server closes the connection.
  std::string read_to_end() {
    while (fill_buffer()) {
    }
    return take(received_.size());
  }
  bool is_at_eof() { return read_to_end().empty(); }
  // Returns true if a read would not block.
  bool is_readable() const {
    pollfd readable{.fd = socket_, .events = POLLIN, .revents = 0};
    return ::poll(&readable, 1, 0) != 0;
  }

  // Reads one response. Set `head_only` if the request was HEAD.
  RawResponse read_response(bool head_only = false) {
    RawResponse response;
    response.head = read_until("\r\n\r\n");
    if (!response.head.starts_with("HTTP/1.1 ") || response.head.size() < 12) return response;
    response.status = static_cast<unsigned>(std::stoul(response.head.substr(9, 3)));
    if (head_only) return response;
    if (response.header("Transfer-Encoding") == "chunked") {
      for (;;) {
        const std::string line = read_until("\r\n");
        if (line.size() < 3) return response;
        const auto size = std::stoul(line, nullptr, 16);
        response.body += read_bytes(size);
        if (read_until("\r\n") != "\r\n" || size == 0) return response;
      }
    }
    if (response.has_header("Content-Length"))
      response.body = read_bytes(std::stoul(response.header("Content-Length")));
    return response;
  }
  RawResponse round_trip(std::string_view request, bool head_only = false) {
    send(request);
    return read_response(head_only);
  }

 private:
  std::string take(std::size_t count) {
    std::string out = received_.substr(0, count);
    received_.erase(0, count);
    return out;
  }

  int socket_;
  bool connected_ = false;
  std::string received_;
};

struct ServerTest : ::testing::Test {
  ServerTest() { options.port = 0; }
  ~ServerTest() override {
    clock.advance(std::chrono::hours(24));  // ends a stop that was started by a failing test
    stop(std::chrono::seconds(0));
    work_guard.reset();
    if (thread.joinable()) thread.join();
  }

  void start() {
    auto listening = Server::listen(io, options, router, usage, clock);
    ASSERT_TRUE(listening) << listening.error().message;
    server = std::move(*listening);
    server->start();
    thread = std::thread([this] { io.run(); });
  }
  std::future<void> stop_async(std::chrono::milliseconds timeout) {
    return asio::co_spawn(io, server->stop(clock.now() + timeout), asio::use_future);
  }
  void stop(std::chrono::milliseconds timeout) {
    if (!server || stopped) return;
    stopped = true;
    stop_async(timeout).get();
  }
  std::uint16_t port() const { return server->port(); }
  // Queries the server on its I/O thread.
  std::size_t connection_count() {
    return asio::co_spawn(
               io, [this]() -> Task<std::size_t> { co_return server->connection_count(); }, asio::use_future)
        .get();
  }
  void wait_for_connections(std::size_t expected_count) {
    wait_until([&] { return connection_count() == expected_count; });
  }
  // Advances the clock, and blocks until a sweep has checked all connections.
  // REQUIRES: options.limits.body_timeout <= `duration`
  void advance_clock_and_check_timeouts(std::chrono::milliseconds duration) {
    RawClient probe(port());
    const auto before = usage.request_memory.used_bytes.load();
    probe.send("PUT /probe HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nx");
    wait_until([&] { return usage.request_memory.used_bytes > before; });
    clock.advance(duration);
    EXPECT_EQ(probe.read_response().status, 408U);
  }
  // Advances the clock until the server sends something to `client`, or closes the connection.
  void advance_clock_until_readable(RawClient& client) {
    wait_until([&] {
      clock.advance(std::chrono::milliseconds(20));
      return client.is_readable();
    });
  }
  // Fails the test after a time limit.
  template <class Condition>
  void wait_until(Condition condition) {
    if (!eventually(condition)) throw std::runtime_error("what the test waits for does not come");
  }
  void add_route(Method method, std::string pattern, std::function<Response(Request&)> handler) {
    router.add(method, std::move(pattern),
               [handler = std::move(handler)](Request& request) -> Task<Response> { co_return handler(request); });
  }

  asio::io_context io{1};
  std::optional<asio::executor_work_guard<asio::io_context::executor_type>> work_guard{io.get_executor()};
  ManualClock clock;  // only advanced by tests, so a slow machine does not reach time limits
  Router router;
  ResourceUsage usage;
  Server::Options options;
  std::unique_ptr<Server> server;
  std::thread thread;
  bool stopped = false;
};

}  // namespace cc::http
