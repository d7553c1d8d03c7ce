// The last step of each HTTP request that has touched a secret, in all protocols:
// server/service/secrets/secret_access.h.
#pragma once

#include "base/async/task.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api {

// Implements http::Server::Options::secret_response_filter. Waits for the audit records, and forbids caches to store or
// compress the response. A response that must not be sent is replaced by an error. That error uses the /v1 format in
// all protocols, because their clients check only the status.
Task<> filter_secret_response(service::ServiceContext& services, const http::Request& request,
                              http::Response& response);

}  // namespace cc::api
