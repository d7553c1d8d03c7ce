// Reads proxy headers in ways that are safe even if the sender is not a trusted proxy.
#pragma once

#include <chrono>
#include <optional>

#include "net/http/message/request_response.h"

namespace cc::http {

// Returns true if the request has an X-Forwarded-For or Forwarded header.
bool has_forwarded_header(const Request& request);

// Returns how long a long poll may last and still beat the timeout that Envoy announces in
// x-envoy-expected-rq-timeout-ms, or nullopt if there is none. By forging it, a client can only shorten its own wait.
std::optional<std::chrono::milliseconds> proxy_long_poll_timeout(const Request& request);

}  // namespace cc::http
