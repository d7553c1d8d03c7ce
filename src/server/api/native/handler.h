// The common steps of all handlers of the native protocol: authentication, the query, JSON, errors.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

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

// Calls api::authenticate() with the Authorization header or the console's cookie. Only handlers that must keep their
// coroutine frames small call it directly; the others use make_authenticated_handler().
Result<service::RequestContext> authenticate(
    service::ServiceContext& services, const http::Request& request,
    RequestFingerprintSource fingerprint_source = RequestFingerprintSource::request);

// Returns a context whose caller is anonymous and has no permissions.
service::RequestContext make_anonymous_context(const service::ServiceContext& services, const http::Request& request);

using RouteHandler =
    std::function<Task<Result<http::Response>>(service::ServiceContext&, service::RequestContext, http::Request&)>;

// Returns a handler that authenticates the request, runs `route_handler`, renders any Error, and marks the response if
// the node is stale. For GET and HEAD it first honors ?consistency= and ?min_revision=. Authentication failures are
// audited. `route_handler` cannot write.
http::Handler make_authenticated_handler(service::ServiceContext& services, RouteHandler route_handler);

// Returns a handler that runs `route_handler` with an anonymous context, ignoring any credential.
http::Handler make_anonymous_handler(service::ServiceContext& services, RouteHandler route_handler);

// Returns a handler for writes. It waits until this node is up to date, authenticates unless `auth_policy` is none, and
// runs `route_handler`. On an observer it forwards the request instead.
http::Handler make_write_handler(service::ServiceContext& services, RouteHandler route_handler,
                                 contract::AuthPolicy auth_policy,
                                 RequestFingerprintSource fingerprint_source = RequestFingerprintSource::request);

// Renders any Error, and marks the response if the node is stale.
http::Response finish_read(const service::ServiceContext& services, const http::Request& request,
                           Result<http::Response> result);

// Requires a route whose path parameters are env, app, cluster and name, in this order.
Result<ConfigAddress> parse_config_address(const http::Request& request);
// Returns invalid_argument unless the body is a JSON object, sent as application/json or without a type; exhausted when
// it is larger than the limits. An empty body is an empty object.
Result<json::object> parse_json_body(const http::Request& request, JsonLimits limits = {});
// Fails with invalid_argument, naming the first query parameter that is repeated or not in `allowed_names`.
Result<> validate_query_parameters(const http::Request& request, const std::vector<std::string_view>& allowed_names);
// Also allows ?consistency=strong and ?min_revision=N, which every read accepts.
Result<> validate_read_query_parameters(const http::Request& request, std::vector<std::string_view> allowed_names);
// Returns the revision in If-Match, any revision for "If-Match: *", 0 for "If-None-Match: *", and nullopt if neither
// header is present.
Result<std::optional<service::ExpectedRevision>> parse_precondition(const http::Request& request);
Result<service::ReadConsistency> parse_consistency(const http::Request& request);
state::ConfigFilter to_config_filter(contract::AddressFilter filter);

// Sets X-Config-Source, which shows whether an archive server contributed to the response.
void set_result_source_header(archive::ResultSource source, http::Response& response);

http::Response json_response(unsigned status, const json::value& body);

}  // namespace cc::api::native
