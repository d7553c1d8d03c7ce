// The HTTP/1.1 server of one I/O thread, built on Asio and Beast. It supports keep-alive, pipelining, chunked bodies,
// Expect: 100-continue, HEAD, gzip, zstd and TLS. Each I/O thread has its own Server, listening socket (SO_REUSEPORT)
// and connections, so there are no locks.
//
// An expensive request must not delay the thread's other connections. Its connection therefore moves to a background
// server, which has the same routes on another thread, and returns after the response. This happens if the route's
// HandlerCost has no bound, the request is too large for that bound, or the handler calls
// Request::try_defer_to_background(). The HandlerCost also selects one of several such servers (background_lane.h).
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
#include "net/http/background_lane.h"
#include "net/http/message/request_response.h"
#include "net/http/proxy/external_url.h"
#include "net/http/resource_usage.h"
#include "net/http/router.h"

namespace cc::http {

// Timeouts are enforced by a periodic sweep, so they can fire up to 500 ms late.
struct ServerLimits {
  std::size_t max_header_bytes = 32u << 10;  // Exceeding it yields 431, or 414 if the request line exceeds half.
  std::uint64_t max_body_bytes = 8u << 20;   // Exceeding it yields 413.
  std::chrono::milliseconds header_timeout{10'000};  // Counts from the request's first byte, and yields 408.
  std::chrono::milliseconds body_timeout{30'000};    // Counts from the end of the header, and yields 408.
  // Limits the time spent waiting for the client to accept a response or stream. It restarts after every MiB.
  std::chrono::milliseconds write_timeout{30'000};
  std::chrono::milliseconds idle_timeout{300'000};           // Applies before and between requests.
  std::chrono::milliseconds max_long_poll_timeout{300'000};  // Counts from the request's arrival.
};

// A reloadable TLS server certificate and key. Thread-safe.
class TlsContext {
 public:
  // Reads the PEM files. If `client_ca_file` is set, clients must present a certificate signed by that CA.
  static Result<std::shared_ptr<TlsContext>> load(const std::string& certificate_file, const std::string& key_file,
                                                  const std::string& client_ca_file = "");
  // Rereads the files for use by new connections. Fails and keeps the current certificate if the new one is unreadable,
  // does not match its key, is not currently valid, or is for a different host.
  Result<> reload();
  std::optional<Timestamp> expires_at();
  CertificateInfo current_certificate();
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

// Not thread-safe: once the I/O thread is running, call the methods only on that thread.
class Server {
 public:
  static constexpr std::uint64_t kMaxSmallBodyBytes = 16u << 10;
  static constexpr std::size_t kMaxInlineRequestBytes = 1u << 10;  // Applies to the target and body together.

  struct Options {
    std::string host = "127.0.0.1";
    std::uint16_t port = 8848;                           // 0 picks a free port, which port() returns.
    std::string_view port_setting_name = "server.port";  // The setting to mention if listening fails.
    ServerLimits limits;
    bool compression_enabled = true;
    // If set, compresses responses that have a Response::body_release(), which allows caching the result.
    std::function<Task<>(const Request&, Response&)> compress_release_response = {};
    // Called before sending any response that needs_secret_response_filter(), and may replace it. Such responses are
    // never compressed. If this is null, they are replaced by a 500.
    std::function<Task<>(const Request&, Response&)> secret_response_filter = {};
    std::shared_ptr<TlsContext> tls;  // Null disables TLS.
    // Called before receiving a body larger than kMaxSmallBodyBytes. An error rejects the request without running its
    // handler.
    std::function<Result<>(const Request&)> admit_large_body;
    ResponseCallback on_response;
    // May add headers to each response with a status of 400 or more.
    std::function<void(Response&)> on_error_response{};
    // These paths are served even at the connection limit.
    std::vector<std::string> health_probe_paths;
    // Decides whether a peer may report its client's address through the PROXY protocol, X-Forwarded-For or Forwarded.
    // If null, none may.
    std::function<bool(std::string_view address)> is_trusted_proxy = {};
    ExternalUrl external_url{};  // See resolve_external_url(). Its path is stripped from targets that start with it.
    // Called before the handler on each request for one of `health_probe_paths`.
    std::function<void(const Request&)> on_health_probe{};
    // A background server calls these before it takes a request from another thread, and after it has handed it back.
    std::function<void()> on_background_request_begin{}, on_background_request_end{};
  };
  // Opens the listening socket. Fails with unavailable if the port is in use. `io_context`, `router`, `usage` and
  // `clock` must outlive the server.
  static Result<std::unique_ptr<Server>> listen(asio::io_context& io_context, Options options, const Router& router,
                                                ResourceUsage& usage, const Clock& clock);
  // Creates a server without a listening socket, for use with set_background_server().
  static std::unique_ptr<Server> create_background_server(asio::io_context& io_context, Options options,
                                                          const Router& router, ResourceUsage& usage,
                                                          const Clock& clock);
  ~Server();  // REQUIRES: stop() has completed, or the io_context no longer runs.

  std::uint16_t port() const;
  // Replaces the router. Both the old and the new one must outlive the server.
  void set_router(const Router& router);
  // Call this for all lanes or for none, before the threads start. Servers and lanes may share a background server,
  // whose thread must keep running until this server has stopped.
  void set_background_server(BackgroundLane lane, Server& server);
  void start();  // Starts accepting connections. May be called before the I/O thread runs.

  // Makes every connection close after its next response, with "Connection: close". Call it ahead of a shutdown, so
  // that clients move to another node without losing requests.
  void disable_keep_alive();

  // Stops accepting, closes idle connections, lets running requests finish (with "Connection: close") until `deadline`,
  // and then aborts the rest. It does not wake long polls; the services do that.
  Task<> stop(SteadyTime deadline);

  std::size_t connection_count() const;

 private:
  struct Impl;
  explicit Server(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::http
