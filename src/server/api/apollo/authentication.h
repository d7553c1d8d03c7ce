// Authenticates Apollo clients. A client either signs its requests with an access key of its application, or is
// anonymous.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api::apollo {

// Verifies the request's signature, or an access key sent as "Authorization: Bearer". If security.anonymous_read is set
// and no access key names the application, a caller without a valid signature is anonymous. Fails with unauthenticated
// (audited) if the signature is missing or invalid, and with exhausted if the client is over its rate limit. Call it
// once per request.
//
// A signature does not identify its key, so keys must be tried one by one. This function tries only the likeliest few,
// and returns nullopt if others remain. The caller then awaits authenticate_with_all_keys().
std::optional<Result<service::SessionPtr>> try_authenticate_with_likely_keys(service::ServiceContext& services,
                                                                             const http::Request& request,
                                                                             std::string_view environment,
                                                                             std::string_view application);
// Like try_authenticate_with_likely_keys(), but tries every key on a worker. The work counts against the quota of the
// client's IP.
Task<Result<service::SessionPtr>> authenticate_with_all_keys(service::ServiceContext& services,
                                                             const http::Request& request, std::string environment,
                                                             std::string application);

// Builds the request context for a session. Fails with unauthenticated if the session has ended, and with
// permission_denied (audited) if the caller may not read the application's configs or, without an application, the
// shared ones.
Result<service::RequestContext> authorize_client(service::ServiceContext& services, const http::Request& request,
                                                 service::SessionPtr session, std::string_view environment,
                                                 std::string_view application);

// Derives a long poll's identity from `instance`, the one in its request context. Clients omit some parameters when
// polling, so the result matches more audiences in order not to miss a change.
InstanceIdentity identify_polling_instance(const http::Request& request, InstanceIdentity instance);

bool can_read_shared_application(const service::ServiceContext& services, const identity::Caller& caller,
                                 std::string_view environment);

}  // namespace cc::api::apollo
