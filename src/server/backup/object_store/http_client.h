// HTTP requests to object stores, with retries. Internal to src/server/backup.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>

#include "base/result.h"
#include "net/curl/client.h"

namespace cc::backup {

using curl::Headers;
using HttpRequest = curl::Request;
using HttpResponse = curl::Response;

class HttpClient {
 public:
  struct Options {
    std::string ca_file;
    std::chrono::milliseconds timeout;
    int max_attempts;
    std::stop_token stop;
    bool bypass_proxy = false;  // ignores http_proxy and https_proxy
  };
  explicit HttpClient(const Options& options);

  // Creates the request. Called for each attempt, since a signature contains the time.
  using RequestFactory = std::function<Result<HttpRequest>()>;
  // Whether to retry after this response, in addition to 408, 429 and all from 500 on.
  using RetryPredicate = std::function<bool(const HttpResponse&)>;

  // Sends a request, and retries with backoff (or after Retry-After) on a missing or retryable response. Returns the
  // last response, or fails with unavailable if there was none. An untrusted certificate fails immediately with
  // permission_denied. Neither errors nor the bodies of unsuccessful responses have the request's credentials.
  Result<HttpResponse> send(const RequestFactory& make_request, const RetryPredicate& should_retry = {});

  // Reads part of a body; `make_request` is called with a Range ("bytes=5-9"). After a broken connection it continues
  // where it stopped. The result has all bytes, with the status of the first part; 416 means none.
  Result<HttpResponse> get_range(const std::function<Result<HttpRequest>(std::string range)>& make_request,
                                 std::uint64_t offset, std::size_t max_bytes);

 private:
  curl::TransferResult send_once(const HttpRequest& request);

  const int max_attempts_;
  curl::TransferOptions options_;
  curl::Client client_;
};

// Returns the scheme, host and port of `url`, for messages. The other parts may be secret.
std::string display_url(const std::string& url);

// Builds the error for an unsuccessful response, including the server's message. `failed_operation` is a location or a
// phrase that describes what was requested.
std::unexpected<Error> http_response_error(const HttpResponse& response, const MessageArg& failed_operation);

}  // namespace cc::backup
