// The HTTP/1.1 server of one I/O thread (Asio and Beast).
//
// Each I/O thread has its own Server with a listening socket (SO_REUSEPORT) and connections; no locks. Supports
// keep-alive, pipelining, chunked bodies, Expect: 100-continue, HEAD, gzip and zstd, TLS.
//
// A request that may need much time must not delay the other connections of the thread. So a server can have a
// background server on another thread, with the same routes. The connection moves there for one request, and returns
// after the response. This happens if the route is not Cost::bounded, if the request is larger than kSmallRequestBytes,
// or if the handler calls Request::try_defer_to_background(). The reads among the bounded routes are those of
// applications: they have a second background server, so that they do not wait for other work. That one also compresses
// large responses.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/crypto/certificate.h"
#include "base/result.h"
#include "net/http/message/request_response.h"
#include "net/http/proxy/external_url.h"
#include "net/http/resource_usage.h"
#include "net/http/router.h"

namespace cc::http {

// Time limits are checked every half second at most, so each may last that much longer.
struct ServerLimits {
  std::size_t max_header_bytes = 32u << 10;  // request line (half of it, otherwise 414) and fields (otherwise 431)
  std::uint64_t max_body_bytes = 8u << 20;   // maximum size of a body (otherwise 413)
  std::chrono::milliseconds header_timeout{10'000};  // for the header, from the first byte of a request; otherwise 408
  std::chrono::milliseconds body_timeout{30'000};    // to receive a body
  std::chrono::milliseconds write_timeout{
      30'000};  // to send a response or a piece of a stream; for large ones, each MiB
  std::chrono::milliseconds idle_timeout{300'000};           // between requests, and before the first
  std::chrono::milliseconds max_long_poll_timeout{300'000};  // of a request that waits for a change, from its arrival
};

// Certificate and key for TLS. reload() replaces them for new connections, but keeps the current ones when the new ones
// are unreadable, do not belong together, are not valid now, or are for another host. Thread-safe.
class TlsContext {
 public:
  static Result<std::shared_ptr<TlsContext>> load(
      const std::string& certificate_file, const std::string& key_file,
      const std::string& client_ca_file = "");  // PEM; when given, clients must present a certificate of this CA
  Result<> reload();
  std::optional<Timestamp> expires_at();  // end of the certificate's validity
  CertificateInfo current_certificate();  // of the certificate
  ~TlsContext();
  struct Impl;
  Impl& impl() { return *impl_; }

 private:
  explicit TlsContext(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// Called on the I/O thread after each response. `route` is "" when none matched; `duration` is absent for long polls.
using ResponseCallback = std::function<void(std::string_view route, Method method, unsigned status,
                                            std::optional<std::chrono::nanoseconds> duration)>;

class Server {
 public:
  static constexpr std::uint64_t kSmallBodyBytes = 16u << 10;
  static constexpr std::size_t kSmallRequestBytes = 1u << 10;  // bytes of target and body

  struct Options {
    std::string host = "127.0.0.1";
    std::uint16_t port = 8848;                           // 0: any free port, see port()
    std::string_view port_setting_name = "server.port";  // the setting that error messages name
    ServerLimits limits;
    bool compression_enabled = true;
    // Compresses a response that has Response::content(), so that the result can be kept. Null: as other bodies.
    std::function<Task<>(const Request&, Response&)> release_compressor = {};
    // Gets each response that needs_secret_guard() before it is sent, and may replace it. Such a response is not
    // compressed. Null: it is replaced by status 500.
    std::function<Task<>(const Request&, Response&)> secret_guard = {};
    std::shared_ptr<TlsContext> tls;  // null: without TLS
    // Called before a body larger than kSmallBodyBytes is received. An error refuses the request before it reaches its
    // handler.
    std::function<Result<>(const Request&)> admit_large_body;
    ResponseCallback on_response;
    // May add headers to each response with a status of 400 or more.
    std::function<void(Response&)> on_error_response{};
    std::vector<std::string>
        health_probe_paths;  // paths of health checks, which are answered also at the connection limit
    // Whether the proxy with this address may send the address of its client with the PROXY protocol, X-Forwarded-For
    // or Forwarded. Null: no proxy is trusted.
    std::function<bool(std::string_view address)> is_trusted_proxy = {};
    ExternalUrl external_url{};  // see outer_url(). A request may have its path before the target
    // Is told of each request for one of `health_probe_paths`, before its handler.
    std::function<void(const Request&)> on_health_probe{};
  };
  // Opens the listening socket; unavailable when the port is in use. `router`, `usage` and `clock` must outlive the
  // server.
  static Result<std::unique_ptr<Server>> listen(asio::io_context& context, Options options, const Router& router,
                                                ResourceUsage& usage, const Clock& clock);
  // A server without a socket: see set_background_servers().
  static std::unique_ptr<Server> create_background_server(asio::io_context& context, Options options,
                                                          const Router& router, ResourceUsage& usage,
                                                          const Clock& clock);
  ~Server();  // requires: stopped, or the io_context no longer runs

  std::uint16_t port() const;
  // Replaces the router, which must outlive the server, as must the previous one. On the I/O thread, or before it runs.
  void set_router(const Router& router);
  // Before the threads run. Several servers can share them. Their threads must run until this server has stopped.
  void set_background_servers(Server& general_server, Server& read_server);
  void start();  // starts accepting; on the I/O thread, or before it runs

  // On the I/O thread. From now on each connection is closed after its next response, with Connection: close. Before a
  // shutdown, so that clients switch to another node without losing requests.
  void disable_keep_alive();

  // On the I/O thread. Stops accepting, closes idle connections, lets running requests finish (with Connection: close)
  // until `deadline`, and closes the rest. Services end their waiting requests.
  Task<> stop(SteadyTime deadline);

  std::size_t connection_count() const;

 private:
  struct Impl;
  explicit Server(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::http
