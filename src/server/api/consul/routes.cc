#include "server/api/consul/routes.h"

#include <initializer_list>
#include <memory>
#include <string>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "server/api/authentication.h"
#include "server/api/consul/answered_queries.h"
#include "server/api/consul/datacenter.h"
#include "server/api/consul/read.h"
#include "server/api/consul/request.h"
#include "server/api/consul/responses.h"
#include "server/api/consul/write.h"
#include "server/api/errors.h"
#include "server/api/forwarding.h"
#include "server/service/checks/errors.h"
#include "server/service/configs/errors.h"

namespace cc::api::consul {
namespace {

namespace json = boost::json;

using WriteHandler = Task<Result<http::Response>> (*)(service::Context& context, Options options, service::Call call,
                                                      http::Request& request);

Task<http::Response> answer_write(service::Context& context, Options options, WriteHandler act,
                                  http::Request& request) {
  const std::string authorization = authorization_of(request);
  const auto current =
      co_await service::await_current(context, {.authorization = authorization, .address = request.remote_address});
  if (!current) co_return error_answer(current.error());
  if (auto refusal = refuse_other_datacenter(context, request)) co_return *std::move(refusal);
  auto call = call_of(context, request, authorization);
  if (!call) co_return caller_error_answer(call.error());
  current->give_to(*call);
  if (const auto served = check_namespace(request); !served) co_return error_answer(served.error());
  auto response = co_await act(context, options, *std::move(call), request);
  if (response) co_return *std::move(response);
  // For Consul's clients 404 means a missing key; here the environment of a write is missing.
  if (response.error().code == Code::not_found) response.error().code = Code::invalid_argument;
  // Tools cannot add a parameter.
  if (response.error().is<errors::EmptyContentReplacesVersion>() ||
      response.error().is<errors::EmptyContentReplacesDraft>())
    co_return error_answer(std::move(response).error().with_advice(errors::OrAllowEmptyForConsul{}));
  co_return error_answer(response.error());
}

http::Handler by_caller(service::Context& context, Options options, WriteHandler act) {
  return at_voter(
      context,
      [&context, options, act](http::Request& request) { return answer_write(context, options, act, request); },
      [](const Error& error, const http::Request&) { return error_answer(error); });
}

// Constant responses to requests that some libraries and health checks send before they use the store.
http::Handler fact(service::Context& context, json::value (*value)(const service::Context& context)) {
  return [&context, value](http::Request& request) {
    const auto call = call_of(context, request, authorization_of(request));
    if (!call) return ready(caller_error_answer(call.error()));
    http::Response response = read_answer(context, 200, context.view.revision());
    response.body(json::serialize(value(context)));
    return ready(std::move(response));
  };
}

constexpr std::string_view kServer = "127.0.0.1:8300";
// Tools compare this with Consul's releases to decide which APIs they can use, so it must not follow our own version.
constexpr const char* kConsulVersion = "1.1.0";

json::value leader(const service::Context& context) {
  return json::string(context.group->status().stale ? std::string_view() : kServer);
}
json::value peers(const service::Context&) {
  return json::array{kServer};
}
json::value agent(const service::Context& context) {
  return {{"Config",
           {{"Datacenter", context.mappings->datacenters().front()},
            {"NodeName", "config-center"},
            {"Server", true},
            {"Version", kConsulVersion}}},
          {"Member", {{"Name", "config-center"}, {"Addr", "127.0.0.1"}, {"Status", 1}}}};
}
json::value datacenters(const service::Context& context) {
  return json::value_from(context.mappings->datacenters());
}
json::value services(const service::Context&) {
  return json::object{};
}

Task<http::Response> refuse_method(http::Request& request) {
  http::Response response =
      http::Response::text(405, fmt::format("method {} not allowed", http::to_string(request.method)));
  response.header("Allow", "OPTIONS,GET,PUT,DELETE");
  return ready(std::move(response));
}

// Not 404, which clients take for a service or an object that does not exist.
void add_refusal(http::Router& router, std::initializer_list<const char*> patterns, const char* message) {
  for (const char* pattern : patterns) {
    for (const http::Method method : {http::Method::get, http::Method::put, http::Method::post, http::Method::delete_})
      router.add(method, pattern, [message](http::Request&) { return ready(http::Response::text(501, message)); });
  }
}

}  // namespace

void add_routes(http::Router& router, service::Context& context, Options options) {
  using http::Method;
  const auto answered = std::make_shared<AnsweredQueries>();
  for (const char* keys : {"/v1/kv", "/v1/kv/", "/v1/kv/{key...}"}) {
    router.add(Method::get, keys,
               in_datacenter(
                   context, [&context, answered](http::Request& request) { return read(context, *answered, request); }),
               http::Cost::bounded);
    router.add(Method::put, keys, by_caller(context, options, put), http::Cost::bounded);
    router.add(Method::delete_, keys, by_caller(context, options, remove));
    for (const Method method : {Method::head, Method::post})
      router.add(method, keys, refuse_method);
  }
  router.add(Method::put, "/v1/txn", by_caller(context, options, transact));
  add_refusal(router, {"/v1/session/{what...}"},
              "Sessions and locks are not supported: this is a configuration center with Consul's KV API");
  add_refusal(router,
              {"/v1/agent/{what...}", "/v1/catalog/{what...}", "/v1/health/{what...}", "/v1/connect/{what...}",
               "/v1/query", "/v1/query/{what...}"},
              "Service discovery is not supported: this is a configuration center with Consul's KV API. Keep the "
              "address of Consul for services and health checks");
  add_refusal(router, {"/v1/acl/{what...}", "/v1/event/{what...}", "/v1/operator/{what...}"},
              "This part of Consul's API is not supported: this is a configuration center with Consul's KV API");
  router.add(Method::get, "/v1/status/leader", in_datacenter(context, fact(context, leader)));
  router.add(Method::get, "/v1/status/peers", in_datacenter(context, fact(context, peers)));
  router.add(Method::get, "/v1/agent/self", fact(context, agent));
  router.add(Method::get, "/v1/catalog/datacenters", fact(context, datacenters));
  router.add(Method::get, "/v1/catalog/services", in_datacenter(context, fact(context, services)));
}

constexpr Protocol kProtocol{
    .name = "consul",
    .add_routes =
        [](http::Router& router, service::Context& context, const ProtocolOptions& options) {
          add_routes(router, context, {.allow_empty = options.consul_allow_empty});
        },
    .has_own_credential = is_kv_path,
    .credential = [](service::Context&,
                     const http::Request& request) { return std::optional(authorization_of(request)); }};

}  // namespace cc::api::consul
