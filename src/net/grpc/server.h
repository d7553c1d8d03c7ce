// The gRPC server of one I/O thread, built on nghttp2. It supports what Nacos clients need: unary calls, and one
// bidirectional stream per connection. Messages are opaque bytes.
//
// Each connection has its own Service, which assumes a single client. Proxies must therefore forward whole TCP
// connections, and calls that carry the headers of an HTTP/2 proxy are rejected.
//
// Nothing here is thread-safe. Once the I/O thread is running, all calls and callbacks must happen on it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "net/http/resource_usage.h"
#include "net/http/server.h"

namespace cc::grpc {

// A Service's handle to its client's connection. It outlives the Service.
class Peer {
 public:
  virtual ~Peer() = default;
  virtual const std::string& remote_address() const = 0;  // The client's IP, possibly as reported by a trusted proxy.
  // Queues a message on the bidirectional stream. Returns false if no stream is open or too much data is already
  // queued, in which case the caller should retry later.
  virtual bool send(std::string message) = 0;
  // Sends GOAWAY and closes the connection after flushing pending data. Never destroys the Service during this call.
  virtual void close() = 0;
  // Logs a rate-limited warning that several clients appear to share this connection.
  virtual void log_l7_proxy_detected(std::string_view /*evidence*/) {}
};

inline constexpr std::string_view kL7ProxyErrorMessage =
    "a proxy forwards single gRPC calls, so its clients cannot be told apart; let it forward this port as TCP";

// Handles the calls of one connection. It is created for the first call, and destroyed when the connection has closed
// and its cancelled calls have finished.
class Service {
 public:
  virtual ~Service() = default;
  // Called once for a message larger than kLargeMessageThresholdBytes, with at least its first kLargeMessagePeekBytes
  // bytes. An error ends the call before the rest is received.
  virtual Result<> admit_large_message(std::string_view /*path*/, std::string_view /*begun*/) { return {}; }
  // Handles a unary call. An Error is sent as the corresponding gRPC status and message.
  virtual Task<Result<std::string>> handle_call(std::string path, std::string message) = 0;
  // Called for each message on the client's bidirectional stream, in order, but not when it is opened.
  virtual void on_message(std::string_view path, std::string message) = 0;
  // Called when the client ends the stream or causes a stream error, but not when the whole connection closes.
  virtual void on_stream_closed() = 0;
};

struct ServerLimits {
  std::size_t max_message_bytes = 10u << 20;          // Larger messages fail with RESOURCE_EXHAUSTED.
  std::uint32_t max_streams = 100;                    // Limits concurrent streams per connection.
  std::size_t max_unsent_bytes = 1u << 20;            // Limits the queue of Peer::send().
  std::chrono::milliseconds receive_timeout{30'000};  // Limits receiving a message, from its first byte.
  std::chrono::milliseconds write_timeout{30'000};    // Limits how long pending output may stall.
  std::chrono::milliseconds idle_timeout{300'000};    // Limits the time between frames from the client.
};

class Server {
 public:
  static constexpr std::size_t kLargeMessageThresholdBytes = 16u << 10;
  static constexpr std::size_t kLargeMessagePeekBytes = 4u << 10;

  struct Options {
    std::string host = "127.0.0.1";
    std::uint16_t port = 9848;                        // 0 picks a free port, which port() returns.
    std::string_view port_setting_name;               // The setting to mention if listening fails.
    std::vector<std::string> unary_methods = {};      // Method paths, such as "/Request/request".
    std::vector<std::string> streaming_methods = {};  // Paths in neither list fail with UNIMPLEMENTED.
    ServerLimits limits;
    std::shared_ptr<http::TlsContext> tls;  // Null disables TLS.
    // Decides whether a peer may report its client's address through the PROXY protocol. If null, none may.
    std::function<bool(std::string_view address)> is_trusted_proxy;
    std::function<std::unique_ptr<Service>(Peer& peer)> make_service;
  };
  // Opens a listening socket with SO_REUSEPORT. Fails with unavailable if the port is in use. `context`, `usage` and
  // `clock` must outlive the server.
  static Result<std::unique_ptr<Server>> listen(asio::io_context& context, Options options, http::ResourceUsage& usage,
                                                const Clock& clock);
  ~Server();  // REQUIRES: stop() has completed, or the io_context no longer runs.

  std::uint16_t port() const;
  void start();           // Starts accepting connections. May be called before the I/O thread runs.
  void stop_accepting();  // Leaves existing connections open.
  // Stops accepting, sends GOAWAY, lets running calls finish until `deadline`, and then aborts the rest.
  Task<> stop(SteadyTime deadline);
  std::size_t connection_count() const;

 private:
  struct Impl;
  explicit Server(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::grpc
