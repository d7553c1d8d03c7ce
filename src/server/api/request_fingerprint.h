// The fingerprint of a request, by which the cluster tells a retry from another request with the same idempotency key.
#pragma once

#include <string_view>

#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api {

// Equal for a retry through another node, with another credential, and with the query in another order; also for the
// dry run of the request. `secret` must be the same on all nodes: the result is stored, and a body may have a password.
// Reads the body only if the request has an Idempotency-Key.
service::Fingerprint fingerprint_of(const http::Request& request, std::string_view secret);

}  // namespace cc::api
