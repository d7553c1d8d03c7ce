// Chooses the server for each request.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <utility>

#include "base/clock.h"
#include "base/result.h"
#include "model/types.h"
#include "net/http/client/client.h"

namespace cc::api_client {

// Returns whether the response is marked X-Config-Stale, meaning that other nodes may have newer data.
bool is_stale_response(const http::ClientResponse& response);
// Returns the X-Config-Revision header, or nullopt if it is missing or malformed.
std::optional<Revision> response_revision(const http::ClientResponse& response);

// Sticks to one server until it fails or becomes stale. Behind a load balancer, reconnecting stands in for switching
// servers. All callbacks run inside send(). Not thread-safe.
class ServerFailover {
 public:
  using ResponseResult = Result<http::ClientResponse>;
  // Determines how send() handles a successful (status below 400) but stale response.
  enum class RequestKind {
    read,       // Try the other servers.
    long_poll,  // Return it, and use another server for the next request.
    write,      // Return it.
  };
  struct ConnectionCallbacks {
    // Sends the request to the server at current_server_index(). If `has_fallback` is true, a stale response is already
    // available, so the callback should not wait long.
    std::function<ResponseResult(bool has_fallback)> send;
    std::function<void()> close;                                  // Drops the connection before a switch of servers.
    std::function<bool(const ResponseResult&)> should_fail_over;  // Returns whether another server may do better.
  };
  // Called with true when all reachable servers are stale, and with false when one is fresh again. Once the client has
  // seen a fresh response, the first ten seconds of staleness are not reported, because all nodes can be stale while a
  // large change propagates.
  using StaleServersCallback = std::function<void(bool all_servers_stale)>;

  ServerFailover(std::size_t first_server_index, StaleServersCallback on_stale,
                 std::function<SteadyTime()> now = steady_now)
      : current_server_index_(first_server_index), on_stale_(std::move(on_stale)), now_(std::move(now)) {}

  // Tries each server once and returns the first fresh response. Failing that, returns the stale response with the
  // highest revision, or else the last failure, preferring an HTTP error to a transport error. A lone server may be a
  // load balancer, so a stale read from it is tried up to three times.
  ResponseResult send(RequestKind kind, std::size_t server_count, const ConnectionCallbacks& connection);

  std::size_t current_server_index(std::size_t server_count) const { return current_server_index_ % server_count; }
  // Returns the remaining Retry-After delay of the last request, capped at a minute. Zero if the request succeeded.
  std::chrono::milliseconds retry_after() const;

 private:
  void switch_server(const ConnectionCallbacks& connection);
  void record_fresh_response();
  void record_stale_response(std::size_t max_attempts);
  void record_retry_after(const http::ClientResponse& response);

  std::size_t current_server_index_;
  StaleServersCallback on_stale_;
  std::function<SteadyTime()> now_;
  SteadyTime retry_at_{};
  SteadyTime next_search_at_{};  // After all servers were stale, stale responses are accepted until this time.
  std::optional<SteadyTime> stale_since_;  // Time of the first stale response since the last fresh one.
  std::size_t failed_attempts_ = 0;        // Failures and stale responses since the last fresh one.
  bool has_seen_fresh_ = false, has_reported_stale_ = false;
};

}  // namespace cc::api_client
