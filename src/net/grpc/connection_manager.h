// Owns the gRPC connections of one I/O thread, and handles their shared buffers, timeouts and shutdown. Use it only on
// that thread.
#pragma once

#include <array>
#include <list>
#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/steady_timer.hpp>

#include "net/grpc/connection.h"
#include "net/grpc/http2_session.h"
#include "net/grpc/server.h"
#include "net/http/log_rate_limiter.h"

namespace cc::grpc {

class ConnectionManager {
 public:
  static constexpr std::size_t kReadBufferBytes = 64u << 10;

  ConnectionManager(asio::io_context& context, Server::Options options, http::ResourceUsage& usage, const Clock& clock);
  ~ConnectionManager();
  ConnectionManager(const ConnectionManager&) = delete;
  ConnectionManager& operator=(const ConnectionManager&) = delete;

  // Starts serving an accepted socket. At the connection limit, it evicts connections from the address that has the
  // most, sparing those with a stream unless that address has disproportionately many. If none can be evicted, it
  // closes the new socket.
  void add(http::Socket socket, std::string remote_address);
  Task<> run_timeout_sweeps();  // Runs until cancelled.
  Task<> stop(SteadyTime deadline);
  std::size_t connection_count() const { return connections_.size(); }

  // The methods below are for Connection. The log_* methods are rate-limited.
  const Server::Options& options() const { return options_; }
  const ServerLimits& limits() const { return options_.limits; }
  http::ResourceUsage& resource_usage() { return usage_; }
  asio::io_context& io_context() { return context_; }
  SteadyTime now() const { return clock_.now(); }
  bool is_trusted_proxy(std::string_view address) const {
    return options_.is_trusted_proxy && options_.is_trusted_proxy(address);
  }
  void log_untrusted_proxy(std::string_view address);
  // See Peer::log_l7_proxy_detected().
  void log_l7_proxy_detected(std::string_view address, std::string_view evidence);
  void remove(Connection& connection);
  const Http2Session::Options& http2_options() const { return http2_options_; }
  // All connections share these scratch buffers, so their contents do not survive a wait.
  std::array<char, kReadBufferBytes>& read_buffer() { return *read_buffer_; }
  std::string& write_buffer() { return write_buffer_; }

 private:
  bool try_evict_connection(const std::string& new_client_address);
  Task<> wait_until_empty(SteadyTime deadline);

  asio::io_context& context_;
  Server::Options options_;
  http::ResourceUsage& usage_;
  const Clock& clock_;
  const std::chrono::milliseconds sweep_interval_;
  std::list<Connection> connections_;
  asio::steady_timer drain_timer_;  // Cancelled to wake stop() when the last connection ends.
  const Http2Session::Options http2_options_;
  std::unique_ptr<std::array<char, kReadBufferBytes>> read_buffer_ =
      std::make_unique<std::array<char, kReadBufferBytes>>();
  std::string write_buffer_;
  SteadyTime next_eviction_at_{};  // After a failed eviction, no other is attempted until this time.
  http::LogRateLimiter untrusted_proxy_log_limiter_, l7_proxy_log_limiter_;
  bool stopping_ = false;
};

}  // namespace cc::grpc
