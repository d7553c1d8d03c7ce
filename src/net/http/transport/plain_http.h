// Plain HTTP on a TLS port, for programs on the same host, and for load balancers during a migration to TLS. Other
// clients get an error that asks them to use https.
#pragma once

#include <string_view>

#include "base/result.h"
#include "net/http/server.h"

namespace cc::http {

// `allowlist`: comma-separated IP addresses that may use plain HTTP; "all": any; "": none. invalid_argument for an
// invalid address. Call it before the server listens.
Result<> allow_plain_http(TlsContext& tls, std::string_view allowlist);

// Only checks the addresses.
Result<> validate_plain_http_allowlist(std::string_view allowlist);

}  // namespace cc::http
