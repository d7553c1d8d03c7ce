// Request fingerprints let the cluster distinguish a retry from a different request with the same idempotency key.
#pragma once

#include <cstdint>
#include <string_view>

#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api {

// The result does not depend on the node, the credential, the order of query parameters or ?dry_run=true. It is keyed
// with `secret`, which must be the same on all nodes, because it is stored and a body may contain a password.
//
// Requests without an idempotency key need a fingerprint too, because a timeout error supplies a key for the retry.
std::uint64_t compute_request_fingerprint(const http::Request& request, std::string_view secret);

// Sets one fingerprint per accepted secret, so that retries are recognized while security.jwt_secret is being rotated.
void set_request_fingerprints(service::RequestContext& ctx, const service::ServiceSettings& settings,
                              const http::Request& request);

}  // namespace cc::api
