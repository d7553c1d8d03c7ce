// The fingerprint of a request, by which the cluster tells a retry from another request with the same idempotency key.
#pragma once

#include <cstdint>
#include <string_view>

#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api {

// Equal for a retry through another node, with another credential, and with the query in another order; also with
// ?dry_run=true. `secret` must be the same on all nodes: the result is stored, and a body may have a password.
// A request without a key needs one too: after a timeout, the error names a key for its retry.
std::uint64_t compute_fingerprint(const http::Request& request, std::string_view secret);

// One for each accepted secret, so that a retry is recognised while the nodes change security.jwt_secret.
void set_fingerprints(service::RequestContext& ctx, const service::ServiceSettings& settings,
                      const http::Request& request);

}  // namespace cc::api
