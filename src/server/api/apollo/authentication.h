// Authenticates a client of Apollo: either it signs its requests with an access key of its application, or it is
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

// Checks the signature. With security.anonymous_read, and no access key that names the application, a caller
// without a valid signature is anonymous. An access key as "Authorization: Bearer" is accepted, too. Returns
// unauthenticated, with an audit record, when the signature is missing or wrong; exhausted when the client sends too
// many requests. Call it once for each request.
//
// A signature does not name its key, so each key must be tried. This tries the few most likely ones. If there are more,
// it returns nothing: then await authenticate_with_all_keys().
std::optional<Result<service::SessionPtr>> try_authenticate_fast(service::ServiceContext& services,
                                                                 const http::Request& request,
                                                                 std::string_view environment,
                                                                 std::string_view application);
// The same with all keys, on a worker, and on the share of the client's address.
Task<Result<service::SessionPtr>> authenticate_with_all_keys(service::ServiceContext& services,
                                                             const http::Request& request, std::string environment,
                                                             std::string application);

// The call of a session. Returns unauthenticated when the session has ended; permission_denied, with an audit record,
// when the caller may not read the application's configs, or, without an application, the shared ones.
Result<service::RequestContext> authorize_client(service::ServiceContext& services, const http::Request& request,
                                                 service::SessionPtr session, std::string_view environment,
                                                 std::string_view application);

// The instance of a long poll; `instance` is that of its call. Clients omit some parameters there, so this instance
// matches more gray releases: it must not miss a change.
InstanceIdentity identify_polling_instance(const http::Request& request, InstanceIdentity instance);

// Whether the caller also gets the configs of the shared application.
bool can_read_shared_application(const service::ServiceContext& services, const identity::Caller& caller,
                                 std::string_view environment);

}  // namespace cc::api::apollo
