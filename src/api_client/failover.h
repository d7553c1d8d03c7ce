// Chooses the server for each request: a client stays with one until it fails or is stale. Behind a load balancer, a
// new connection takes the place of another server. Not thread-safe.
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

// Whether other nodes may have newer data than this response: X-Config-Stale.
bool is_stale(const http::ClientResponse& response);
// X-Config-Revision; nothing if the response has none.
std::optional<Revision> response_revision(const http::ClientResponse& response);

class Failover {
 public:
  using ResponseResult = Result<http::ClientResponse>;
  // What follows a stale response with a status below 400.
  enum class RequestKind {
    read,       // the request is sent to the other servers
    long_poll,  // it is returned, and the next request goes to another server
    write,      // it is returned
  };
  struct ConnectionCallbacks {
    // Sends the request to the server current_server_index(). `has_fallback`: there is a stale response, so do not wait
    // long.
    std::function<ResponseResult(bool has_fallback)> send;
    std::function<void()> close;
    std::function<bool(const ResponseResult&)> should_fail_over;  // whether another server may do better
  };
  // Called with true when all servers that answer are stale, and with false when that has ended. A client that has had
  // a current response is not told of the first seconds: all nodes can be stale while a large change is on its way.
  using StaleCallback = std::function<void(bool all_stale)>;

  Failover(std::size_t first_server_index, StaleCallback on_stale, std::function<SteadyTime()> now = steady_now)
      : current_server_index_(first_server_index), on_stale_(std::move(on_stale)), now_(std::move(now)) {}

  // Tries each of the `server_count` once, and returns the first response that is current. Otherwise it returns the
  // stale one with the highest revision, or else the last failure, preferably one with a response.
  ResponseResult send(RequestKind kind, std::size_t server_count, const ConnectionCallbacks& connection);

  std::size_t current_server_index(std::size_t server_count) const { return current_server_index_ % server_count; }
  // What is left of Retry-After, if the last request has failed. At most a minute.
  std::chrono::milliseconds retry_after() const;

 private:
  void switch_server(const ConnectionCallbacks& connection);
  void record_fresh_response();
  void record_stale_response(std::size_t max_attempts);
  void record_retry_after(const http::ClientResponse& response);

  std::size_t current_server_index_;
  StaleCallback on_stale_;
  std::function<SteadyTime()> now_;
  SteadyTime retry_at_{};
  SteadyTime next_search_at_{};            // until then, stale responses are accepted: all servers were stale
  std::optional<SteadyTime> stale_since_;  // the first stale response after the last current one
  std::size_t failed_attempts_ = 0;        // failures and stale responses since the last current one
  bool has_seen_fresh_ = false, has_reported_stale_ = false;
};

}  // namespace cc::api_client
