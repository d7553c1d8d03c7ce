#include "server/api/consul/routes.h"

#include <initializer_list>
#include <memory>
#include <string>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "server/api/authentication.h"
#include "server/api/consul/datacenter.h"
#include "server/api/consul/read.h"
#include "server/api/consul/report.h"
#include "server/api/consul/request.h"
#include "server/api/consul/responses.h"
#include "server/api/consul/served_query_tracker.h"
#include "server/api/consul/write.h"
#include "server/api/errors.h"
#include "server/api/forwarding.h"
#include "server/service/checks/errors.h"
#include "server/service/configs/errors.h"

namespace cc::api::consul {
namespace {

namespace json = boost::json;

using WriteHandler = Task<Result<http::Response>> (*)(service::ServiceContext& services, ProtocolOptions options,
                                                      service::RequestContext ctx, http::Request& request);

Task<http::Response> handle_write(service::ServiceContext& services, ProtocolOptions options, WriteHandler handler,
                                  http::Request& request) {
  const std::string authorization = extract_authorization(request);
  const auto current = co_await service::ensure_fresh_state(
      services, {.authorization_header = authorization, .client_ip = request.remote_address});
  if (!current) co_return error_response(current.error());
  if (auto rejection = reject_unknown_datacenter(services, request)) co_return *std::move(rejection);
  auto ctx = authenticate(services, request, authorization);
  if (!ctx) co_return auth_error_response(ctx.error());
  current->attach_to(*ctx);
  if (const auto served = validate_namespace_parameters(request); !served) co_return error_response(served.error());
  auto response = co_await handler(services, options, *std::move(ctx), request);
  if (response) co_return *std::move(response);
  // For Consul's clients 404 means a missing key; here the environment of a write is missing.
  if (response.error().code == Code::not_found) response.error().code = Code::invalid_argument;
  // Tools cannot add a parameter.
  if (response.error().is<errors::EmptyContentReplacesVersion>() ||
      response.error().is<errors::EmptyContentReplacesDraft>())
    co_return error_response(std::move(response).error().with_advice(errors::OrAllowEmptyForConsul{}));
  co_return error_response(response.error());
}

http::Handler make_write_handler(service::ServiceContext& services, ProtocolOptions options, WriteHandler handler) {
  return with_voter_forwarding(
      services,
      [&services, options, handler](http::Request& request) {
        return handle_write(services, options, handler, request);
      },
      [](const Error& error, const http::Request&) { return error_response(error); });
}

// Constant responses to requests that some libraries and health checks send before they use the store.
http::Handler make_static_handler(service::ServiceContext& services,
                                  json::value (*value)(const service::ServiceContext& services)) {
  return [&services, value](http::Request& request) {
    const auto ctx = authenticate(services, request, extract_authorization(request));
    if (!ctx) return make_ready_task(auth_error_response(ctx.error()));
    http::Response response = make_read_response(services, 200, services.view.revision());
    response.set_body(json::serialize(value(services)));
    return make_ready_task(std::move(response));
  };
}

constexpr std::string_view kServer = "127.0.0.1:8300";
// Tools compare this with Consul's releases to decide which APIs they can use, so it must not follow our own version.
constexpr const char* kConsulVersion = "1.1.0";

json::value leader_json(const service::ServiceContext& services) {
  return json::string(services.raft_cluster->status().stale ? std::string_view() : kServer);
}
json::value peers_json(const service::ServiceContext&) {
  return json::array{kServer};
}
json::value agent_json(const service::ServiceContext& services) {
  return {{"Config",
           {{"Datacenter", services.mappings->consul_datacenters().front()},
            {"NodeName", "config-center"},
            {"Server", true},
            {"Version", kConsulVersion}}},
          {"Member", {{"Name", "config-center"}, {"Addr", "127.0.0.1"}, {"Status", 1}}}};
}
json::value datacenters_json(const service::ServiceContext& services) {
  return json::value_from(services.mappings->consul_datacenters());
}
json::value services_json(const service::ServiceContext&) {
  return json::object{};
}

Task<http::Response> reject_method(http::Request& request) {
  http::Response response =
      http::Response::text(405, fmt::format("method {} not allowed", http::to_string(request.method)));
  response.add_header("Allow", "OPTIONS,GET,PUT,DELETE");
  return make_ready_task(std::move(response));
}

// Not 404, which clients take for a service or an object that does not exist.
void add_unsupported_routes(http::Router& router, std::initializer_list<const char*> patterns, const char* message) {
  for (const char* pattern : patterns) {
    for (const http::Method method : {http::Method::get, http::Method::put, http::Method::post, http::Method::delete_})
      router.add(method, pattern,
                 [message](http::Request&) { return make_ready_task(http::Response::text(501, message)); });
  }
}

void add_routes(http::Router& router, service::ServiceContext& services, const ProtocolOptions& options) {
  using http::Method;
  const auto served_queries = std::make_shared<ServedQueryTracker>();
  for (const char* keys : {"/v1/kv", "/v1/kv/", "/v1/kv/{key...}"}) {
    router.add(Method::get, keys,
               with_datacenter_check(services,
                                     [&services, served_queries](http::Request& request) {
                                       return handle_get(services, *served_queries, request);
                                     }),
               http::HandlerCost::bounded);
    router.add(Method::put, keys, make_write_handler(services, options, handle_put), http::HandlerCost::bounded_write);
    router.add(Method::delete_, keys, make_write_handler(services, options, handle_delete));
    for (const Method method : {Method::head, Method::post})
      router.add(method, keys, reject_method);
  }
  router.add(Method::put, "/v1/txn", make_write_handler(services, options, handle_txn));
  router.add(Method::post, "/v1/kv-reports",
             [&services](http::Request& request) { return handle_report(services, request); });
  add_unsupported_routes(router, {"/v1/session/{what...}"},
                         "Sessions and locks are not supported: this is a configuration center with Consul's KV API");
  add_unsupported_routes(
      router,
      {"/v1/agent/{what...}", "/v1/catalog/{what...}", "/v1/health/{what...}", "/v1/connect/{what...}", "/v1/query",
       "/v1/query/{what...}"},
      "Service discovery is not supported: this is a configuration center with Consul's KV API. Keep the "
      "address of Consul for services and health checks");
  add_unsupported_routes(
      router, {"/v1/acl/{what...}", "/v1/event/{what...}", "/v1/operator/{what...}"},
      "This part of Consul's API is not supported: this is a configuration center with Consul's KV API");
  router.add(Method::get, "/v1/status/leader",
             with_datacenter_check(services, make_static_handler(services, leader_json)));
  router.add(Method::get, "/v1/status/peers",
             with_datacenter_check(services, make_static_handler(services, peers_json)));
  router.add(Method::get, "/v1/agent/self", make_static_handler(services, agent_json));
  router.add(Method::get, "/v1/catalog/datacenters", make_static_handler(services, datacenters_json));
  router.add(Method::get, "/v1/catalog/services",
             with_datacenter_check(services, make_static_handler(services, services_json)));
}

}  // namespace

constexpr Protocol kProtocol{.name = "consul",
                             .add_routes = add_routes,
                             .uses_custom_auth = is_kv_path,
                             .extract_credential = [](service::ServiceContext&, const http::Request& request) {
                               return std::optional(extract_authorization(request));
                             }};

}  // namespace cc::api::consul
