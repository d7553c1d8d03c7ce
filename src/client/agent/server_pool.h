// The servers of one cluster. A request goes to the server that answered last, and to the next one if it does not
// answer. The first server is chosen at random, to distribute the load. Not thread-safe, except interrupt().
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/http/client/client.h"

namespace cc::agent {

struct ServerOptions {
  std::vector<std::string> urls;
  std::function<Result<std::string>()> token;  // called for each request, because it may be replaced
  std::string ca_file, cert_file, key_file;    // as in http::ClientOptions
  std::string user_agent;                      // who asks: "config-center-agent/1.2.3"
  std::chrono::milliseconds timeout{5'000};    // of a request, in addition to the time of a long poll
};

class ServerPool {
 public:
  explicit ServerPool(ServerOptions options);

  // Returns a response with a status below 400. Tries each server once, and returns the error of the last one; see
  // is_temporary().
  Result<http::ClientResponse> ask(http::ClientRequest request);
  // Makes the current request and all later ones fail. Can be called from any thread.
  void interrupt();

  const std::vector<std::string>& urls() const { return options_.urls; }

 private:
  Result<http::Client*> client();
  void disconnect();

  ServerOptions options_;
  std::size_t in_use_;  // index in the URLs
  std::mutex mutex_;    // protects the members that interrupt() uses
  std::optional<http::Client> client_;
  bool interrupted_ = false;
};

// Whether the request may succeed later: no server was reached, or it was busy.
bool is_temporary(const Error& error);

}  // namespace cc::agent
