// The common steps of all handlers of the native protocol: authentication, the query, JSON, errors.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include <boost/json.hpp>

#include "base/async/task.h"
#include "contract/configs/configs.h"
#include "contract/operation.h"
#include "model/types.h"
#include "net/http/message/request_response.h"
#include "server/api/authentication.h"
#include "server/api/json_body.h"
#include "server/archive/archive.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::api::native {

namespace json = boost::json;

// api::call_of() with the Authorization header or the console's cookie. For handlers that keep their own frames small;
// the others use authenticated().
Result<service::Call> call_of(service::Context& context, const http::Request& request,
                              Fingerprint fingerprint = Fingerprint::of_request);

// A call without a credential and without permissions.
service::Call anonymous_call(const service::Context& context, const http::Request& request);

using Action = std::function<Task<Result<http::Response>>(service::Context&, service::Call, http::Request&)>;

// A handler that authenticates (a failure is returned and audited), runs `act`, and converts its Error to a response,
// which shows whether it may be stale. For GET and HEAD, it applies ?consistency= and ?min_revision= before `act`.
// `act` cannot make a change.
http::Handler authenticated(service::Context& context, Action act);

// The same without authentication: the call's caller is anonymous.
http::Handler without_authentication(service::Context& context, Action act);

// A handler whose `act` can make a change: it first waits until this node is current, and then authenticates, unless
// the login is ignored. An observer forwards the request.
http::Handler when_current(service::Context& context, Action act, contract::Login login,
                           Fingerprint fingerprint = Fingerprint::of_request);

// Of a route with the captures env, app, cluster and name.
Result<ConfigKey> key_of(const http::Request& request);
// Returns invalid_argument unless the body is a JSON object, sent as application/json or without a type; exhausted when
// it is larger than the limits. An empty body is an empty object.
Result<json::object> json_object_of(const http::Request& request, JsonLimits limits = {});
// invalid_argument, with the name of the first query parameter that is not in `known`, or is duplicated.
Result<> check_query(const http::Request& request, std::span<const std::string_view> known);
// If-Match: "<revision>" → revision; If-Match: * → any; If-None-Match: * → 0; neither → nullopt.
Result<std::optional<service::Expected>> expected_of(const http::Request& request);
// check_query(), for routes without a declared operation.
Result<> only_query(const http::Request& request, std::initializer_list<std::string_view> known);
// The same for reads, all of which accept ?consistency=strong and ?min_revision=N.
Result<> only_query_of_read(const http::Request& request, std::initializer_list<std::string_view> known);
Result<service::ReadConsistency> consistency_of(const http::Request& request);
state::ConfigFilter filter_of(contract::KeyFilter where);

// X-Config-Source: whether the response comes from the node alone, or also from a server of the archive.
void mark_source(archive::Source source, http::Response& response);

http::Response json_response(unsigned status, const json::value& body);

}  // namespace cc::api::native
