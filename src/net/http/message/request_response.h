// The request and response types that handlers use. They do not expose Beast, and are not thread-safe.
#pragma once

#include <any>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "net/http/message/method.h"
#include "net/http/resource_usage.h"

namespace cc {
struct Release;
}

namespace cc::http {

class Transport;
struct ExternalUrl;

enum class ContentEncoding : unsigned char { identity, gzip, zstd };

// Lets the connection know when its request starts a long poll.
class LongPollObserver {
 public:
  virtual SteadyTime on_long_poll_started() = 0;  // Returns the latest time at which the poll must end.

 protected:
  ~LongPollObserver() = default;
};

bool is_valid_request_id(std::string_view text);  // Accepts 1 to 64 characters from [A-Za-z0-9._-].

// Describes how another server received a request that it forwarded here. Apart from `server_name`, the fields are that
// server's unverified claims.
struct ForwardingInfo {
  std::string server_name;
  bool is_tls = false;
  std::string channel_binding;
  std::string external_url;  // Its resolve_external_url(). If empty, the Host header is used.
};

// A request stays alive until its response has been sent, so a handler may refer to it across co_await.
class Request {
 public:
  Method method = Method::get;
  std::string target;  // As sent, minus any fragment: "/v1/configs/prod/a/default/x.yaml?after=3".
  std::string body;    // Already de-chunked, and at most ServerLimits::max_body_bytes long.
  MemoryReservation body_reservation;
  MemoryReservation response_reservation;   // Held until the response is sent.
  ResourceUsage* resource_usage = nullptr;  // The budgets for both reservations. Null disables accounting.
  std::string remote_address;               // The client's IP address, without a port.
  std::string request_id;                   // The client's X-Request-Id if it is valid, and otherwise a generated ID.
  bool keep_alive = true;
  bool from_trusted_proxy = false;   // If true, its Forwarded and X-Forwarded-* headers are honored.
  bool uses_proxy_protocol = false;  // The connection started with a PROXY protocol header.
  // The best response encoding that the client accepts.
  ContentEncoding preferred_encoding = ContentEncoding::identity;
  Transport* transport = nullptr;                   // The connection on which the request arrived. Not owned.
  const ForwardingInfo* forwarding_info = nullptr;  // Set instead of `transport` for a forwarded request.
  // Points to Server::Options::external_url, or is null if that is unset. Use resolve_external_url() to read it.
  const ExternalUrl* configured_external_url = nullptr;

  // The handler records its accesses to secrets here, for Server::Options::secret_response_filter. Empty if there were
  // none.
  mutable std::any secret_access_log;

  // The percent-decoded values of the route's {…} parameters, in order. The router sets this and `route_pattern`.
  std::vector<std::string> path_params;
  std::string_view route_pattern;  // For example, "/v1/configs/{env}/{app}/{cluster}/{name...}".

  std::string_view path() const;   // Returns `target` without the query, still percent-encoded.
  std::string_view query() const;  // Returns what follows the "?", still percent-encoded.
  // Returns the first value of a header, or "". Names are case-insensitive. The views that these three return are
  // invalidated by add_header(), start_long_poll() and free_buffers().
  std::string_view header(std::string_view name) const;
  std::vector<std::string_view> header_values(std::string_view name) const;        // In the order received.
  std::vector<std::pair<std::string_view, std::string_view>> all_headers() const;  // In the order received.
  std::optional<std::string> query_param(std::string_view name) const;             // Returns the first value, decoded.
  // Returns the name of the first query parameter that is not in `known_names`, so that typos can be reported.
  std::optional<std::string> find_unknown_query_param(std::span<const std::string_view> known_names) const;
  std::optional<std::string> find_unknown_query_param(std::initializer_list<std::string_view> known_names) const {
    return find_unknown_query_param(std::span(known_names.begin(), known_names.size()));
  }
  std::string channel_binding() const;  // See net/http/transport/channel_binding.h. Empty without a connection.
  std::string peer_endpoint() const;    // Returns the socket's remote "ip:port", or "" without a connection.
  bool is_tls() const;
  bool is_query_valid_utf8() const;  // Checks the query after percent-decoding it.
  // Returns the name of the first header whose value is not UTF-8. Ignores Cookie, which other sites can fill.
  std::optional<std::string_view> find_non_utf8_header() const;
  // Returns the name of the first query parameter that is repeated.
  std::optional<std::string> find_duplicate_query_param() const;

  // Reserves memory before building a response. The reservation is later adjusted to the actual size, unless the
  // response is streamed. Fails with unavailable if the node's budget is exhausted.
  Result<> reserve_response_memory(std::uint64_t bytes);

  // A handler calls this when a request turns out to be expensive. If it returns true, the handler must return
  // immediately without side effects. Its response is discarded, and it runs again on a background thread (server.h).
  bool try_defer_to_background();
  bool is_deferred() const { return deferral_ == DeferralState::deferred; }  // Stays true during the second run.

  // Headers are stored in one string, so that a waiting request needs little memory.
  void add_header(std::string_view name, std::string_view value);
  void reserve_headers(std::size_t bytes);
  // Call this before waiting for a change. Returns the time at which the wait must end: `deadline`, capped by
  // ServerLimits::max_long_poll_timeout and by any timeout that a proxy announced.
  //
  // Frees the body and all headers except `retained_headers`; the other fields stay valid. From now on, the request is
  // excluded from latency metrics, and a client disconnect cancels the handler immediately.
  [[nodiscard]] SteadyTime start_long_poll(SteadyTime deadline,
                                           std::initializer_list<std::string_view> retained_headers = {});
  bool is_long_polling() const { return long_polling_; }
  void free_buffers();               // Frees the body and headers once only the response remains to be sent.
  std::size_t header_bytes() const;  // Returns the memory held by the headers and the target.

 private:
  friend class Connection;  // NOLINT(cppcoreguidelines-virtual-class-destructor): its definition is final
  enum class DeferralState : unsigned char { not_allowed, allowed, deferred };

  std::string headers_;  // name '\0' value '\0' ...
  LongPollObserver* long_poll_observer_ = nullptr;
  bool long_polling_ = false;
  DeferralState deferral_ = DeferralState::not_allowed;
};

class Response;

// Writes a response body of unknown length, such as server-sent events, chunk by chunk.
class StreamWriter {
 public:
  virtual ~StreamWriter() = default;
  // Completes when the socket has accepted `chunk`, so nothing else is buffered. Fails if the client has disconnected,
  // the write timeout expires, or the server is stopping.
  virtual Task<Result<>> write(std::string chunk) = 0;
  // Makes the connection close without the terminating chunk, so that the client sees the response as incomplete.
  virtual void abort_stream() {}
};

// The headers and body live on the heap to keep this object small, because many coroutine frames contain one.
class Response {
 public:
  unsigned status = 200;

  Response() noexcept;
  explicit Response(unsigned status_code) noexcept;
  Response(const Response& other);
  Response(Response&& other) noexcept;
  Response& operator=(Response other) noexcept;
  ~Response();

  static Response json(unsigned status, std::string body);  // application/json
  static Response text(unsigned status, std::string body);  // text/plain; charset=utf-8
  // Builds the JSON response {"error":{…},"request_id"}, where "error" is laid out as by error_to_json().
  //
  // The status is to_http_status(), except for 413 (exhausted, with a "limit_bytes" detail) and 422 (invalid_argument,
  // with an "idempotency_key" detail). A "retry_after_seconds" detail sets Retry-After, which defaults to 1 for 429 and
  // 503. A 401 gets WWW-Authenticate.
  static Response error(const Error& error, std::string_view request_id);
  // This overload is for protocol-level errors whose status corresponds to no Code.
  static Response error(unsigned status, const Error& error, std::string_view request_id);

  // Replaces CR, LF and NUL in `value` with spaces, to prevent header injection.
  Response& add_header(std::string_view name, std::string_view value) &;
  Response&& add_header(std::string_view name, std::string_view value) &&;
  // Appends preformatted lines, each ending in CRLF. Faster than add_header(), but does not sanitize them.
  Response& add_header_lines(std::string_view lines) &;
  // Sets the body without copying it. The response keeps `owner` alive, which must keep `bytes` valid.
  Response& set_shared_body(std::shared_ptr<const void> owner, std::string_view bytes) &;
  Response&& set_shared_body(std::shared_ptr<const void> owner, std::string_view bytes) &&;
  // Uses the release's content as a shared body. See compress_release_response and secret_response_filter in
  // Server::Options.
  Response& set_release_body(std::shared_ptr<const Release> release) &;
  Response& set_body(std::string bytes) &;
  Response&& set_body(std::string bytes) &&;
  // Streams the body from `producer`, which runs after the headers are sent, and not at all for HEAD. Also disables
  // nginx's response buffering.
  Response& set_body_producer(std::function<Task<>(StreamWriter&)> producer) &;
  Response&& set_body_producer(std::function<Task<>(StreamWriter&)> producer) &&;

  std::string_view body() const;
  std::uint64_t owned_body_size() const;    // Returns the body's memory in bytes, or 0 while others share it.
  const Release* body_release() const;      // Returns the release from set_release_body(), or null.
  const std::string& header_lines() const;  // Returns all headers as "Name: value\r\n" lines.
  std::string_view header(std::string_view name) const;
  const std::function<Task<>(StreamWriter&)>& body_producer() const;

 private:
  struct Payload;
  Payload& payload();
  const Payload& payload() const;

  std::unique_ptr<Payload> payload_;  // Null until a header or body is set.
};

// Returns true if the handler recorded an access to a secret, or the body is a release that
// requires_reveal_permission().
bool needs_secret_response_filter(const Request& request, const Response& response);

unsigned to_http_status(Code code) noexcept;  // Note that conflict is 412, while already_exists is 409.
Code status_to_error_code(unsigned status) noexcept;

// Handlers should not throw. An exception is logged and results in a 500 response.
using Handler = std::function<Task<Response>(Request&)>;

struct FormField {
  std::string name, value;
};
// Decodes a query, or a body of type application/x-www-form-urlencoded. Returns nullopt if it has too many fields.
std::optional<std::vector<FormField>> parse_form(std::string_view text, std::size_t max_fields);

}  // namespace cc::http
