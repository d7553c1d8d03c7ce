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
  std::function<Result<std::string>()> token_source;  // called for each request, because it may be replaced
  std::string ca_file, cert_file, key_file;           // as in http::ClientOptions
  std::string user_agent;                             // who asks: "config-center-agent/1.2.3"
  std::chrono::milliseconds timeout{5'000};           // of a request, in addition to the time of a long poll
  std::vector<std::pair<std::string, std::string>> instance_headers{};  // the name and the labels of this instance
};

class ServerPool {
 public:
  explicit ServerPool(ServerPoolOptions options);  // logs when all servers are stale
  ServerPool(ServerPoolOptions options, api_client::Failover::StaleCallback on_stale);

  const ServerPoolOptions& options() const { return options_; }
  // `callback` runs in send(), whenever it gives up a connection.
  void set_disconnect_callback(std::function<void()> callback) { on_disconnect_ = std::move(callback); }

  // Returns a response with a status below 400. It is stale only if all servers that answer are, or
  // after a long poll. For errors, see is_retryable().
  Result<http::ClientResponse> send(http::ClientRequest request);
  // Makes the current request and all later ones fail. Can be called from any thread.
  void interrupt();

  // How long a server has asked to wait after the last failure.
  std::chrono::milliseconds retry_after() const { return failover_.retry_after(); }

 private:
  Result<http::Client*> connection();
  void disconnect();

  ServerPoolOptions options_;
  api_client::Failover failover_;
  std::function<void()> on_disconnect_;
  Mutex mutex_;  // also serializes changes of client_ with interrupt(); the sending thread reads it without the lock
  std::optional<http::Client> client_;
  bool interrupted_ GUARDED_BY(mutex_) = false;
};

// Whether the request may succeed later: no server was reached, or it was busy.
bool is_retryable(const Error& error);

}  // namespace cc::agent
