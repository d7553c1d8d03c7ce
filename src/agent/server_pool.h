// The servers of one cluster. api_client/failover.h chooses one for each request.
// The first server is chosen at random, to distribute the load. Not thread-safe, except interrupt().
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api_client/failover.h"
#include "base/mutex.h"
#include "base/result.h"
#include "net/http/client/client.h"

namespace cc::agent {

struct ServerPoolOptions {
  std::vector<std::string> urls;
  std::function<Result<std::string>()> token_source;  // Called for each request, because tokens rotate.
  std::string ca_file, cert_file, key_file;           // as in http::ClientOptions
  std::string user_agent;                             // For example, "config-center-agent/1.2.3".
  std::chrono::milliseconds timeout{5'000};           // Per request, on top of any long-poll timeout.
  std::vector<std::pair<std::string, std::string>> instance_headers{};  // the name and the labels of this instance
};

class ServerPool {
 public:
  explicit ServerPool(ServerPoolOptions options);  // logs when all servers are stale
  ServerPool(ServerPoolOptions options, api_client::ServerFailover::StaleServersCallback on_stale);

  const ServerPoolOptions& options() const { return options_; }
  // `callback` runs inside send() whenever a connection is dropped.
  void set_disconnect_callback(std::function<void()> callback) { on_disconnect_ = std::move(callback); }

  // Blocks, and returns a response with a status below 400. It is stale only if all reachable servers are, or if the
  // request was a long poll. Use is_retryable() to classify errors.
  Result<http::ClientResponse> send(http::ClientRequest request);
  // Makes the current request and all later ones fail. Can be called from any thread.
  void interrupt();

  // Returns the remaining Retry-After delay of the last failed request.
  std::chrono::milliseconds retry_after() const { return failover_.retry_after(); }

 private:
  Result<http::Client*> connection();
  void disconnect();

  ServerPoolOptions options_;
  api_client::ServerFailover failover_;
  std::function<void()> on_disconnect_;
  Mutex mutex_;  // also serializes changes of client_ with interrupt(); the sending thread reads it without the lock
  std::optional<http::Client> client_;
  bool interrupted_ GUARDED_BY(mutex_) = false;
};

// Whether the request may succeed later: no server was reached, or it was busy.
bool is_retryable(const Error& error);

}  // namespace cc::agent
