// The last step of each HTTP request that has touched a secret, in all protocols:
// server/service/secrets/secret_access.h.
#pragma once

#include "base/async/task.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api {

// For http::Server::Options::guard_secrets. Waits for the audit records, and forbids caches to keep or compress the
// response. If the response must not be sent, it is replaced by an error. That has the form of /v1 in all protocols,
// because their clients only look at the status of an error.
Task<> guard_secrets(service::ServiceContext& services, const http::Request& request, http::Response& response);

}  // namespace cc::api
