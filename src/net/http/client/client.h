// A blocking HTTP/1.1 client for the command line and benchmarks. Keeps one connection alive, and reopens it when the
// server has closed it. Not thread-safe, except interrupt().
#pragma once

#include <chrono>
#include <functional>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace cc::http {

struct ClientRequest {
  std::string method = "GET";
  std::string target = "/";
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  std::chrono::milliseconds long_poll_timeout{0};  // how long the server may wait before it responds (long poll)
};

struct ClientResponse {
  unsigned status = 0;
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  std::string_view header(std::string_view name) const;
};

// Sends a request without a token over the new connection. `channel_binding`: see net/http/transport/channel_binding.h.
using UnauthenticatedSender = std::function<Result<ClientResponse>(const ClientRequest&)>;
using TokenSelector =
    std::function<std::string(const UnauthenticatedSender& send_request, const std::string& channel_binding)>;

struct ClientOptions {
  std::string url = "http://127.0.0.1:8848";  // see url.h; its path is put before each target
  std::string bearer_token;                   // token or access key; empty: none
  TokenSelector token_selector;               // called for each new connection, instead of `bearer_token`
  // Called before each request, instead of `bearer_token`. After status 401, the request is repeated once if the token
  // has changed: it may have expired during a long poll. Its errors are those of the request.
  std::function<Result<std::string>()> token_provider{};
  std::string ca_file;                     // PEM; empty: the system's authorities
  std::string certificate_file, key_file;  // PEM; certificate of the client; empty: none
  // For each request, in addition to `long_poll_timeout`. Slightly longer than the server's own time limit, whose error
  // message has more details.
  std::chrono::milliseconds timeout{35'000};
  std::size_t max_body_bytes = std::numeric_limits<std::size_t>::max();  // a larger response is an error: unavailable
  std::vector<std::pair<std::string, std::string>> headers;              // of each request
};

// The headers X-Config-Instance and X-Config-Labels, by which gray releases select instances. Their values are in the
// variables CONFIG_CENTER_INSTANCE and CONFIG_CENTER_LABELS.
std::vector<std::pair<std::string, std::string>> instance_headers_from_env();

class Client {
 public:
  // invalid_argument for an invalid url, or a file that cannot be used
  static Result<Client> create(ClientOptions options);
  Client(Client&&) noexcept;
  Client& operator=(Client&&) noexcept;
  ~Client();

  // Returns a response with any status. Errors: unavailable or timeout without a response, with the url and what to do;
  // unauthenticated when one side does not trust the other's certificate, so that a retry does not help.
  Result<ClientResponse> send(const ClientRequest& request);
  // For event streams: `on_chunk` gets the body in pieces. It returns false to stop.
  Result<ClientResponse> send_streaming(const ClientRequest& request,
                                        const std::function<bool(std::string_view)>& on_chunk);
  // For a greeting in another protocol: sends the bytes on a new connection, and returns the first `response_bytes`
  // bytes of the reply; fewer if the server stops earlier.
  Result<std::string> exchange_raw(std::string_view raw_request, std::size_t response_bytes);
  // This end of the open connection, as Request::peer() has it at the server; "" without a connection.
  std::string local_endpoint() const;
  // Replaces ClientOptions::timeout for the following requests.
  void set_timeout(std::chrono::milliseconds timeout);
  // Any thread. Ends the running request and all later ones with `unavailable`. Does not interrupt DNS lookups.
  void interrupt();

 private:
  struct Impl;
  explicit Client(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// The error in the JSON body of a response with status >= 400, otherwise one for its status.
Error parse_response_error(const ClientResponse& response);

}  // namespace cc::http
