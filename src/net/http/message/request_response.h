// Requests and responses as handlers see them, without Beast.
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

// Is told when a request begins to wait.
class LongPollObserver {
 public:
  virtual SteadyTime on_long_poll_started() = 0;  // returns when the wait must end

 protected:
  ~LongPollObserver() = default;
};

bool is_valid_request_id(std::string_view text);  // see Request::request_id

// Of a request that another server has received, and has passed to this one. That server claims all but its name.
struct ForwardingInfo {
  std::string server_name;
  bool is_tls = false;          // Request::is_tls() there
  std::string channel_binding;  // Request::channel_binding() there
  std::string external_url;     // outer_url() there; "": by the header Host
};

// Exists until its response has been sent, also while a handler waits.
class Request {
 public:
  Method method = Method::get;
  std::string target;  // as sent, without a fragment: "/v1/configs/prod/a/default/x.yaml?after=3"
  std::string body;    // decoded from chunks; at most Limits::body
  MemoryReservation body_reservation;
  MemoryReservation response_reservation;   // memory for the response, until it is sent
  ResourceUsage* resource_usage = nullptr;  // budgets for both; null: not counted
  std::string remote_address;               // "10.0.0.7", without port
  std::string request_id;  // the client's X-Request-Id if it has 1…64 of [A-Za-z0-9._-], otherwise a new ID
  bool keep_alive = true;
  bool from_trusted_proxy = false;  // its headers about the client count
  bool has_proxy_header = false;    // its connection began with the PROXY protocol
  ContentEncoding preferred_encoding =
      ContentEncoding::identity;                    // the best one that the client accepts for the response
  Transport* transport = nullptr;                   // the connection of the request
  const ForwardingInfo* forwarding_info = nullptr;  // in place of `transport`
  const ExternalUrl* configured_external_url =
      nullptr;  // Server::Options::external_url, for outer_url(); null if it is not set

  // What the handler leaves for Server::Options::guard_secrets; empty if the response depends on no secret.
  mutable std::any secret_access_log;

  // Set by the router: the values of {…} in the route, percent-decoded, in order.
  std::vector<std::string> path_params;
  std::string_view route_pattern;  // the pattern that matched: "/v1/configs/{env}/{app}/{cluster}/{name...}"

  std::string_view path() const;                         // without the query, still encoded
  std::string_view header(std::string_view name) const;  // case-insensitive; "" when absent; the first when repeated
  std::vector<std::string_view> header_values(std::string_view name) const;  // all headers with that name, in order
  std::vector<std::pair<std::string_view, std::string_view>> all_headers() const;  // names and values, in order
  std::optional<std::string> query_param(std::string_view name) const;  // percent-decoded; the first if repeated
  // The first query parameter that is not in `known_names`, to report typing errors.
  std::optional<std::string> find_unknown_query_param(std::span<const std::string_view> known_names) const;
  std::optional<std::string> find_unknown_query_param(std::initializer_list<std::string_view> known_names) const {
    return find_unknown_query_param(std::span(known_names.begin(), known_names.size()));
  }
  std::string channel_binding() const;  // see net/http/transport/channel_binding.h; "" without a connection
  std::string peer_endpoint() const;    // the other end of the connection, "10.0.0.5:51234"; "" without one
  bool is_tls() const;                  // whether the client used TLS
  bool is_query_valid_utf8() const;     // whether the whole query, percent-decoded, is valid UTF-8
  // The first parameter that is given more than once.
  std::optional<std::string> find_duplicate_query_param() const;

  // Reserves memory for a response before it is built. Afterwards the actual size counts; for a stream, this
  // reservation. unavailable when the node's budget is used up.
  Result<> reserve_response_memory(std::uint64_t bytes);

  // For a handler that finds that this request needs much time. If it returns true, the handler must return at once,
  // without any effect: its response is discarded, and the request is handled again on a background thread (server.h).
  bool try_defer_to_background();
  bool is_deferred() const { return deferral_ == DeferralState::deferred; }  // true also during the second handling

  // Headers are stored in one string, so that a waiting request needs little memory.
  void add_header(std::string_view name, std::string_view value);
  void reserve_headers(std::size_t bytes);
  // Call it before waiting for a change. Frees the body and the header fields: afterwards, header() finds only those in
  // `retained_headers`. Target, captures, address and request id stay. The request's duration no longer counts in the
  // metrics. If the client disconnects from now on, the handler is cancelled at once. Returns when the wait must end:
  // at `deadline`, or earlier because of Limits::wait or the timeout of a proxy.
  [[nodiscard]] SteadyTime start_long_poll(SteadyTime deadline,
                                           std::initializer_list<std::string_view> retained_headers = {});
  bool is_long_polling() const { return long_polling_; }
  void free_buffers();               // frees the same memory when only the response remains to be sent
  std::size_t header_bytes() const;  // size in memory

 private:
  friend class Connection;  // NOLINT(cppcoreguidelines-virtual-class-destructor): its definition is final
  enum class DeferralState : unsigned char { not_allowed, allowed, deferred };

  std::string headers_;  // name '\0' value '\0' ...
  LongPollObserver* long_poll_observer_ = nullptr;
  bool long_polling_ = false;
  DeferralState deferral_ = DeferralState::not_allowed;
};

class Response;

// Writes a response of unknown length in pieces (server-sent events).
class StreamWriter {
 public:
  virtual ~StreamWriter() = default;
  // Returns when the socket has accepted the piece. Error when the client has disconnected or is too slow (write
  // timeout), or the server is stopping. Buffers only this piece.
  virtual Task<Result<>> write(std::string chunk) = 0;
  // Aborts the response: the connection ends without a proper end, so that the client notices the error.
  virtual void abort_stream() {}
};

// Small, since many coroutine frames contain one.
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
  // Converts an Error to a response: {"error":{"code","message","details"},"request_id"}. The status is that of the
  // code; 413 for exhausted with "limit_bytes" in its details. 429 and 503 have Retry-After (from "retry_after_seconds"
  // in the details, otherwise 1), as have others with this detail; 401 has WWW-Authenticate.
  static Response error(const Error& error, std::string_view request_id);
  // For errors of HTTP itself, whose status belongs to no code.
  static Response error(unsigned status, const Error& error, std::string_view request_id);

  // CR and LF in the value are replaced by blanks.
  Response& add_header(std::string_view name, std::string_view value) &;
  Response&& add_header(std::string_view name, std::string_view value) &&;
  // Adds complete lines, each with CR LF. Faster than single headers; not checked.
  Response& add_header_lines(std::string_view lines) &;
  // A body without a copy: `bytes` must be valid as long as `owner` exists.
  Response& set_shared_body(std::shared_ptr<const void> owner, std::string_view bytes) &;
  Response&& set_shared_body(std::shared_ptr<const void> owner, std::string_view bytes) &&;
  // The content of a release as a shared body: see Server::Options::compress_content.
  Response& set_release_body(std::shared_ptr<const Release> release) &;
  Response& set_body(std::string bytes) &;
  Response&& set_body(std::string bytes) &&;
  // `producer` produces the body after the header (chunked). Not for HEAD. Tells nginx to pass on each piece at once.
  Response& set_body_producer(std::function<Task<>(StreamWriter&)> producer) &;
  Response&& set_body_producer(std::function<Task<>(StreamWriter&)> producer) &&;

  std::string_view body() const;
  std::uint64_t owned_body_size() const;    // size of the body; 0 when it is shared
  const Release* config_release() const;    // of set_release_body(); null otherwise
  const std::string& header_lines() const;  // "Name: value\r\n"…
  std::string_view header(std::string_view name) const;
  const std::function<Task<>(StreamWriter&)>& body_producer() const;

 private:
  struct Payload;
  Payload& payload();
  const Payload& payload() const;

  std::unique_ptr<Payload> payload_;  // null: no header, no body
};

// Whether the request has a note, or the body is the set_release_body() of a secret.
bool needs_secret_guard(const Request& request, const Response& response);

unsigned to_http_status(Code code) noexcept;  // 400 404 409 412(conflict) 401 403 503 504 429(exhausted) 500
Code status_to_error_code(unsigned status) noexcept;

// Must not throw. Exceptions are logged and answered with 500.
using Handler = std::function<Task<Response>(Request&)>;

}  // namespace cc::http
