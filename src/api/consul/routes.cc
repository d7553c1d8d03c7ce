#include "api/consul/routes.h"

#include <string>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "api/authentication.h"
#include "api/consul/datacenter.h"
#include "api/consul/read.h"
#include "api/consul/request.h"
#include "api/consul/responses.h"
#include "api/consul/write.h"

namespace cc::api::consul {
namespace {

namespace json = boost::json;

using WriteHandler = Task<Result<http::Response>> (*)(service::Context& context, service::Call call,
                                                      http::Request& request);

Task<http::Response> answer_of(Task<Result<http::Response>> act) {
  auto response = co_await std::move(act);
  if (response) co_return *std::move(response);
  // For Consul's clients 404 means a missing key; here the environment of a write is missing.
  if (response.error().code == Code::not_found) response.error().code = Code::invalid_argument;
  co_return error_answer(response.error());
}

http::Handler by_caller(service::Context& context, WriteHandler act) {
  return in_datacenter(context, [&context, act](http::Request& request) {
    auto call = call_of(context, request, authorization_of(request));
    if (!call) return ready(caller_error_answer(call.error()));
    return answer_of(act(context, *std::move(call), request));
  });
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

json::value leader(const service::Context& context) {
  return json::string(context.group->stale() ? std::string_view() : kServer);
}
json::value peers(const service::Context&) {
  return json::array{kServer};
}
json::value agent(const service::Context& context) {
  return {{"Config",
           {{"Datacenter", context.mappings->datacenters().front()},
            {"NodeName", "config-center"},
            {"Server", true},
            {"Version", context.node_version}}},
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

Task<http::Response> refuse_sessions(http::Request&) {
  return ready(http::Response::text(
      501, "Sessions and locks are not supported: this is a configuration center with Consul's KV API"));
}

}  // namespace

void add_routes(http::Router& router, service::Context& context) {
  using http::Method;
  for (const char* keys : {"/v1/kv", "/v1/kv/", "/v1/kv/{key...}"}) {
    router.add(Method::get, keys,
               in_datacenter(context, [&context](http::Request& request) { return read(context, request); }),
               http::Cost::bounded);
    router.add(Method::put, keys, by_caller(context, put), http::Cost::bounded);
    router.add(Method::delete_, keys, by_caller(context, remove));
    for (const Method method : {Method::head, Method::post})
      router.add(method, keys, refuse_method);
  }
  router.add(Method::put, "/v1/txn", by_caller(context, transact));
  for (const Method method : {Method::get, Method::put})
    router.add(method, "/v1/session/{what...}", refuse_sessions);
  router.add(Method::get, "/v1/status/leader", in_datacenter(context, fact(context, leader)));
  router.add(Method::get, "/v1/status/peers", in_datacenter(context, fact(context, peers)));
  router.add(Method::get, "/v1/agent/self", fact(context, agent));
  router.add(Method::get, "/v1/catalog/datacenters", fact(context, datacenters));
  router.add(Method::get, "/v1/catalog/services", in_datacenter(context, fact(context, services)));
}

}  // namespace cc::api::consul
