// Headers of proxies that count without trust.
#pragma once

#include <chrono>
#include <optional>

#include "net/http/message/request_response.h"

namespace cc::http {

// Whether a proxy has named its client in the request.
bool has_forwarded_header(const Request& request);

// How long the request may wait for a change, so that it ends before the timeout that Envoy announces in
// x-envoy-expected-rq-timeout-ms; nullopt without one. It needs no trust: a client can only shorten its own wait.
std::optional<std::chrono::milliseconds> proxy_long_poll_limit(const Request& request);

}  // namespace cc::http
