// Owns the HTTP connections of one I/O thread, and handles their shared buffers, timeouts and shutdown. Use it only on
// that thread.
//
// Connections have no timers of their own. A sweep, at least every 500 ms, closes those that have timed out and aborts
// requests whose client has disconnected. For long polls, a DisconnectWatcher detects that immediately.
#pragma once

#include <array>
#include <exception>
#include <list>
#include <string>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "base/async/time_slice_limiter.h"
#include "base/clock.h"
#include "net/http/background_lane.h"
#include "net/http/connection.h"
#include "net/http/disconnect_watcher.h"
#include "net/http/log_rate_limiter.h"
#include "net/http/message/compression.h"
#include "net/http/server.h"
#include "net/http/transport/transport.h"

namespace cc::http {

class ConnectionManager {
 public:
  static constexpr std::size_t kReadBufferBytes = 16u << 10;

  ConnectionManager(asio::io_context& context, Server::Options options, const Router& router, ResourceUsage& usage,
                    const Clock& clock);
  ~ConnectionManager();
  ConnectionManager(const ConnectionManager&) = delete;
  ConnectionManager& operator=(const ConnectionManager&) = delete;

  // Starts serving an accepted socket. At the connection limit, it evicts the least busy connections of the address
  // that has the most. If none can be evicted, it still accepts a few connections that serve only health probes, so
  // that monitoring does not declare the node dead. Other requests on those get 503.
  void add(Socket socket, std::string remote_address);

  Task<> run_timeout_sweeps();      // Runs until cancelled.
  Task<> run_disconnect_watcher();  // Runs until cancelled.
  void set_router(const Router& router) { router_ = &router; }
  // These implement the corresponding methods of Server.
  void set_background_manager(BackgroundLane lane, ConnectionManager& manager) {
    background_managers_[lane] = &manager;
  }
  void disable_keep_alive() { keep_alive_disabled_ = true; }
  Task<> stop(SteadyTime deadline);
  std::size_t connection_count() const { return connections_.size(); }

  // The methods below are for Connection. The log_* methods are rate-limited.
  const Server::Options& options() const { return options_; }
  const ServerLimits& limits() const { return options_.limits; }
  const Router& router() const { return *router_; }
  void watch_for_disconnect(Connection& connection);  // Lasts until the connection leaves this manager.
  bool is_health_probe_path(std::string_view path) const;
  bool is_stopping() const { return stopping_; }
  bool is_trusted_proxy(std::string_view address) const {
    return options_.is_trusted_proxy && options_.is_trusted_proxy(address);
  }
  void log_untrusted_proxy(std::string_view address);
  void log_ignored_client_address(std::string_view proxy_address);
  bool is_keep_alive_disabled() const { return keep_alive_disabled_ || stopping_; }
  std::string_view date_header() const { return date_header_; }
  std::string next_request_id();
  SteadyTime now() const { return clock_.now(); }
  ResourceUsage& resource_usage() { return usage_; }
  // All connections share these scratch buffers, so their contents do not survive a wait.
  std::array<char, kReadBufferBytes>& read_buffer() { return read_buffer_; }
  std::string& response_head_buffer() { return response_head_buffer_; }
  bool can_offload_requests() const { return background_managers_[BackgroundLane::general] != nullptr && !stopping_; }
  // Limits the time spent on receiving request bodies and on PUT handlers, so that they cannot starve reads.
  TimeSliceLimiter& write_request_limiter() { return write_request_limiter_; }
  Task<> compress_response(const Request& request, Response& response);  // REQUIRES: is_compressible(response)

 private:
  // Completion handler of a connection's coroutine. It needs less memory than a lambda with bind_cancellation_slot().
  struct CompletionHandler {
    using cancellation_slot_type = asio::cancellation_slot;
    cancellation_slot_type get_cancellation_slot() const noexcept { return connection->cancel_signal().slot(); }
    void operator()(const std::exception_ptr& exception) const;

    ConnectionManager& manager;
    std::list<Connection>::iterator connection;
  };

  void serve(std::list<Connection>::iterator connection, Task<> task);
  void on_connection_done(std::list<Connection>::iterator connection);
  void hand_off(std::list<Connection>::iterator connection, ConnectionManager& target);
  void adopt(std::list<Connection> list_node);
  void remove(std::list<Connection>::iterator connection);
  bool is_empty() const { return connections_.empty() && offloaded_count_ == 0; }
  Task<> wait_until_empty(SteadyTime deadline);
  void update_date_header();
  void abort_disconnected_clients();
  bool try_evict_connection(bool health_probe_only);

  asio::io_context& context_;
  Server::Options options_;
  const Router* router_;
  ResourceUsage& usage_;
  const Clock& clock_;
  const std::chrono::milliseconds sweep_interval_;
  TimeSliceLimiter write_request_limiter_{context_, clock_, std::chrono::microseconds(300)};
  std::list<Connection> connections_;
  ByBackgroundLane<ConnectionManager*> background_managers_;  // All or none are null.
  std::size_t offloaded_count_ = 0;  // Our connections that are on a background thread or in transit.
  asio::steady_timer drain_timer_;   // Cancelled to wake stop() when the last connection ends.
  std::string request_id_prefix_;
  std::uint64_t request_id_counter_ = 0;
  bool keep_alive_disabled_ = false, stopping_ = false, aborted_ = false;
  LogRateLimiter untrusted_proxy_log_limiter_, ignored_address_log_limiter_;
  DisconnectWatcher disconnect_watcher_{context_};
  std::vector<Connection*> watched_by_fd_;  // Null for descriptors that are not watched.
  std::string date_header_, response_head_buffer_;
  std::array<char, kReadBufferBytes> read_buffer_;
};

}  // namespace cc::http
