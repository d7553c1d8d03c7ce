// Plain HTTP on a TLS port, for programs on the same host, and for load balancers during a migration to TLS. Other
// clients get an error that asks them to use https.
#pragma once

#include <string_view>

#include "base/result.h"
#include "net/http/server.h"

namespace cc::http {

// Lets the clients in `ip_allowlist` use plain HTTP. It is "all" or a possibly empty, comma-separated list of IP
// addresses. Fails with invalid_argument on a malformed address. Not thread-safe: call it before the server listens.
Result<> allow_plain_http(TlsContext& tls, std::string_view ip_allowlist);

// Checks the syntax of an allowlist without applying it.
Result<> validate_plain_http_allowlist(std::string_view allowlist);

}  // namespace cc::http
