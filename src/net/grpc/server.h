// The gRPC server of one I/O thread, over HTTP/2 (nghttp2). Supports unary calls and one bidirectional stream for each
// connection, as clients of Nacos use them.
//
// Messages are passed as bytes. A service object exists as long as the connection of its client. So a proxy must
// forward whole connections: calls that have the headers of a proxy for HTTP/2 are refused.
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

// The client's connection, for its service. On the I/O thread only.
class Peer {
 public:
  virtual ~Peer() = default;
  virtual const std::string& remote_address() const = 0;  // of the client; a trusted proxy may have provided it
  // Sends a message on the client's bidirectional stream. False when there is none, or too much unsent data: try again
  // later.
  virtual bool send(std::string message) = 0;
  // Closes the connection with GOAWAY after the pending data. The service is destroyed after this call has returned.
  virtual void close() = 0;
  // Logs, at a limited rate, that the connection does not seem to be that of one client, and why.
  virtual void log_proxy_warning(std::string_view /*evidence*/) {}
};

inline constexpr std::string_view kL7ProxyErrorMessage =
    "a proxy forwards single gRPC calls, so its clients cannot be told apart; let it forward this port as TCP";

// Handles the calls of one connection. Created at its first call, destroyed with the connection, after running calls
// were cancelled. On the I/O thread only.
class Service {
 public:
  virtual ~Service() = default;
  // Called once for a message larger than kSmallMessageBytes, with at least its first kAdmissionPrefixBytes bytes. An
  // error ends the call before the rest is received.
  virtual Result<> admit_large_message(std::string_view /*path*/, std::string_view /*begun*/) { return {}; }
  // A unary call. An Error becomes a gRPC status with its message.
  virtual Task<Result<std::string>> handle_call(std::string path, std::string message) = 0;
  // Called for each message on the client's bidirectional stream, in order, but not when it is opened.
  virtual void on_message(std::string_view path, std::string message) = 0;
  virtual void on_stream_closed() = 0;  // by the client, or because of its error; not when the connection ends
};

struct ServerLimits {
  std::size_t max_message_bytes = 10u << 20;          // larger messages get RESOURCE_EXHAUSTED
  std::uint32_t max_streams = 100;                    // maximum number of concurrent streams of a connection
  std::size_t max_unsent_bytes = 1u << 20;            // bytes waiting on the bidirectional stream; see Peer::send()
  std::chrono::milliseconds receive_timeout{30'000};  // for a message, from its first byte
  std::chrono::milliseconds write_timeout{30'000};    // without progress while data is pending
  std::chrono::milliseconds idle_timeout{300'000};    // without a frame from the client
};

class Server {
 public:
  static constexpr std::size_t kSmallMessageBytes = 16u << 10;
  static constexpr std::size_t kAdmissionPrefixBytes = 4u << 10;

  struct Options {
    std::string host = "127.0.0.1";
    std::uint16_t port = 9848;                        // 0: any free port, see port()
    std::string_view port_setting_name;               // the setting that error messages name
    std::vector<std::string> unary_methods = {};      // paths of unary calls, "/Request/request"
    std::vector<std::string> streaming_methods = {};  // paths of bidirectional streams; any other path is UNIMPLEMENTED
    ServerLimits limits;
    std::shared_ptr<http::TlsContext> tls;  // null: without TLS
    // Whether the proxy with this address may send the address of its client with the PROXY protocol.
    std::function<bool(std::string_view address)> is_trusted_proxy;
    std::function<std::unique_ptr<Service>(Peer& peer)> make_service;
  };
  // Opens the listening socket (SO_REUSEPORT); unavailable when the port is in use. `usage` and `clock` must outlive
  // the server.
  static Result<std::unique_ptr<Server>> listen(asio::io_context& context, Options options, http::ResourceUsage& usage,
                                                const Clock& clock);
  ~Server();  // requires: stopped, or the io_context no longer runs

  std::uint16_t port() const;
  void start();           // starts accepting; on the I/O thread, or before it runs
  void stop_accepting();  // on the I/O thread; existing connections stay
  // On the I/O thread. Stops accepting, sends GOAWAY, lets running calls finish until `deadline`, and closes the rest.
  Task<> stop(SteadyTime deadline);
  std::size_t connection_count() const;

 private:
  struct Impl;
  explicit Server(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::grpc
