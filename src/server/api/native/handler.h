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

// api::authenticate() with the Authorization header or the console's cookie. For handlers that keep their own frames
// small; the others use make_authenticated_handler().
Result<service::RequestContext> authenticate(service::ServiceContext& services, const http::Request& request,
                                             FingerprintSource fingerprint_source = FingerprintSource::request);

// A call without a credential and without permissions.
service::RequestContext make_anonymous_context(const service::ServiceContext& services, const http::Request& request);

using RouteHandler =
    std::function<Task<Result<http::Response>>(service::ServiceContext&, service::RequestContext, http::Request&)>;

// A handler that authenticates (a failure is returned and audited), runs `route_handler`, and converts its Error to a
// response, which shows whether it may be stale. For GET and HEAD, it applies ?consistency= and ?min_revision= before
// `route_handler`. `route_handler` cannot make a change.
http::Handler make_authenticated_handler(service::ServiceContext& services, RouteHandler route_handler);

// The same without authentication: the call's caller is anonymous.
http::Handler make_anonymous_handler(service::ServiceContext& services, RouteHandler route_handler);

// A handler whose `route_handler` can make a change: it first waits until this node is current, and then authenticates,
// unless the login is ignored. An observer forwards the request.
http::Handler make_write_handler(service::ServiceContext& services, RouteHandler route_handler,
                                 contract::AuthPolicy auth_policy,
                                 FingerprintSource fingerprint_source = FingerprintSource::request);

// Of a route with the captures env, app, cluster and name.
Result<ConfigAddress> parse_config_address(const http::Request& request);
// Returns invalid_argument unless the body is a JSON object, sent as application/json or without a type; exhausted when
// it is larger than the limits. An empty body is an empty object.
Result<json::object> parse_json_body(const http::Request& request, JsonLimits limits = {});
// invalid_argument, with the name of the first query parameter that is not in `allowed_names`, or is duplicated.
Result<> validate_query(const http::Request& request, std::span<const std::string_view> allowed_names);
// If-Match: "<revision>" → revision; If-Match: * → any; If-None-Match: * → 0; neither → nullopt.
Result<std::optional<service::ExpectedRevision>> parse_precondition(const http::Request& request);
// validate_query(), for routes without a declared operation.
Result<> validate_query_names(const http::Request& request, std::initializer_list<std::string_view> allowed_names);
// The same for reads, all of which accept ?consistency=strong and ?min_revision=N.
Result<> validate_read_query_names(const http::Request& request, std::initializer_list<std::string_view> allowed_names);
Result<service::ReadConsistency> parse_consistency(const http::Request& request);
state::ConfigFilter to_config_filter(contract::AddressFilter filter);

// X-Config-Source: whether the response comes from the node alone, or also from a server of the archive.
void set_result_source_header(archive::ResultSource source, http::Response& response);

http::Response json_response(unsigned status, const json::value& body);

}  // namespace cc::api::native
