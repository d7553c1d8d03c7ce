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

namespace cc::client {

// Whether other nodes may have newer data than this response: X-Config-Stale.
bool is_stale(const http::ClientResponse& response);
// X-Config-Revision; nothing if the response has none.
std::optional<Revision> revision_of(const http::ClientResponse& response);

class Failover {
 public:
  using Answer = Result<http::ClientResponse>;
  // What follows a stale response with a status below 400.
  enum class Kind {
    read,       // the request is sent to the other servers
    long_poll,  // it is returned, and the next request goes to another server
    change,     // it is returned
  };
  struct Connection {
    // Sends the request to the server in_use(). `has_fallback`: there is a stale response, so do not wait long.
    std::function<Answer(bool has_fallback)> send;
    std::function<void()> close;
    std::function<bool(const Answer&)> has_failed;  // whether another server may do better
  };
  // Called with true when all servers that answer are stale, and with false when that has ended. A client that has had
  // a current response is not told of the first seconds: all nodes can be stale while a large change is on its way.
  using TellStale = std::function<void(bool all_stale)>;

  Failover(std::size_t first, TellStale tell, std::function<Mono()> now = mono_now)
      : in_use_(first), tell_(std::move(tell)), now_(std::move(now)) {}

  // Tries each of the `servers` once, and returns the first response that is current. Otherwise it returns the stale
  // one with the highest revision, or else the last failure, preferably one with a response.
  Answer ask(Kind kind, std::size_t servers, const Connection& connection);

  std::size_t in_use(std::size_t servers) const { return in_use_ % servers; }
  // What is left of Retry-After, if the last request has failed. At most a minute.
  std::chrono::milliseconds retry_after() const;

 private:
  void leave(const Connection& connection);
  void note_current();
  void note_stale(std::size_t tries);
  void note_retry_after(const http::ClientResponse& response);

  std::size_t in_use_;
  TellStale tell_;
  std::function<Mono()> now_;
  Mono retry_at_{};
  Mono next_search_{};               // until then, stale responses are accepted: all servers were stale
  std::optional<Mono> stale_since_;  // the first stale response after the last current one
  std::size_t tried_ = 0;            // failures and stale responses since the last current one
  bool has_had_current_ = false, has_told_ = false;
};

}  // namespace cc::client
