#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "api/authentication.h"
#include "api/gray_releases_header.h"
#include "api/nacos/configs.h"
#include "api/nacos/request.h"
#include "api/nacos/responses.h"
#include "api/nacos/routes.h"
#include "service/cluster/read_consistency.h"
#include "service/configs/readable_configs.h"

namespace cc::api::nacos {
namespace {

// The same guarantee as for Consul: a client that uses several nodes sees no old text after a new one. Without a leader
// it gets the data of this node.
Task<Result<service::Call>> catch_up(service::Context& context, service::Call call, const http::Request& request,
                                     const std::string& authorization) {
  service::Call asking = call;
  asking.deadline = std::min<Mono>(asking.deadline, context.clock.now() + service::kLongestBarrier);
  auto now = co_await await_read_consistency(context, std::move(asking), request, authorization, {.strong = true});
  if (!now && now.error().code != Code::unavailable && now.error().code != Code::timeout) co_return now;
  co_return now ? *std::move(now) : std::move(call);
}

Task<Result<http::Response>> get(service::Context& context, const NameMapping& names, http::Request& request,
                                 Version version) {
  const Parameters parameters(request);
  const std::string authorization = parameters.authorization();
  CO_TRY(service::Call call, call_of(context, request, authorization));
  CO_TRY(ConfigKey key, names.key_of(parameters.address()));
  CO_TRYV(refuse_tag(parameters.get("tag")));
  if (version != Version::v1 && service::is_slow_to_encode(context.view, *call.caller, key.to_string()) &&
      request.defer())
    co_return http::Response();
  if (!context.group->alone()) {
    CO_TRY(call, co_await catch_up(context, std::move(call), request, authorization));
    CO_TRY(key, names.key_of(parameters.address()));  // the node may have got a new mapping
  }
  call.instance = instance_of(request);  // applications log in as users
  CO_TRY(ReleasePtr release, read(context, call, key));
  if (release) record_client(context, request, *call.session, *release, "nacos", &call.instance);
  http::Response response = config_answer(version, std::move(release));
  mark_stale(context, response);
  co_return response;
}

Task<Result<http::Response>> post(service::Context& context, const NameMapping& names, http::Request& request,
                                  Version version) {
  if (request.header("Content-Type").starts_with("multipart/"))
    co_return fail(Code::invalid_argument, "The body is a form with parts: send application/x-www-form-urlencoded");
  const Parameters parameters(request);
  CO_TRY(const service::Call call, call_of(context, request, parameters.authorization()));
  CO_TRY(const ConfigKey key, names.key_of(parameters.address()));
  const std::string expected(request.header("casMd5"));
  const auto published = co_await publish(context, call, key,
                                          {.content = parameters.get("content"),
                                           .type = parameters.get("type"),
                                           .expected = expected,
                                           .description = parameters.get("desc"),
                                           .tag = parameters.get("tag"),
                                           .beta_addresses = std::string(request.header("betaIps")),
                                           .encrypted_data_key = parameters.get("encryptedDataKey")});
  if (published) {
    http::Response response = done_answer(version);
    name_gray_releases(response, *published);
    co_return response;
  }
  if (version == Version::v1 && published.error().code == Code::conflict && !expected.empty())
    co_return http::Response::text(500, "false");
  co_return fail(published.error());
}

Task<Result<http::Response>> delete_(service::Context& context, const NameMapping& names, http::Request& request,
                                     Version version) {
  const Parameters parameters(request);
  CO_TRY(const service::Call call, call_of(context, request, parameters.authorization()));
  CO_TRY(const ConfigKey key, names.key_of(parameters.address()));
  CO_TRYV(refuse_tag(parameters.get("tag")));
  CO_TRYV(co_await remove(context, call, key));
  co_return done_answer(version);
}

using Act = Task<Result<http::Response>> (*)(service::Context& context, const NameMapping& names,
                                             http::Request& request, Version version);

Task<http::Response> answer(Act act, service::Context& context, NameMappingPtr names, http::Request& request,
                            Version version) {
  auto response = co_await act(context, *names, request, version);
  if (response) co_return *std::move(response);
  // For a client 404 means a deleted config; here the environment is missing.
  if (response.error().code == Code::not_found) response.error().code = Code::invalid_argument;
  co_return error_answer(version, response.error());
}

Task<http::Response> refuse_discovery(http::Request&) {
  return ready(http::Response::text(501, std::string(kNotServed)));
}

}  // namespace

void add_config_routes(http::Router& router, service::Context& context, const NameMappingPtr& names) {
  const auto by = [&context, names](Act act, Version version) {
    return [&context, names, act, version](http::Request& request) {
      return answer(act, context, names, request, version);
    };
  };
  using http::Method;
  for (const auto& [path, version] :
       {std::pair("/nacos/v1/cs/configs", Version::v1), std::pair("/nacos/v2/cs/config", Version::v2)}) {
    router.add(Method::get, path, by(get, version), http::Cost::bounded);
    router.add(Method::post, path, by(post, version), http::Cost::bounded);
    router.add(Method::delete_, path, by(delete_, version));
  }
  router.add(Method::get, "/nacos/v3/client/cs/config", by(get, Version::v3), http::Cost::bounded);
}

void add_routes(http::Router& router, service::Context& context, const NameMappingPtr& names) {
  add_config_routes(router, context, names);
  add_listener_route(router, context, names);
  add_login_routes(router, context);
  for (const char* discovery : {"/nacos/v1/ns/{what...}", "/nacos/v2/ns/{what...}", "/nacos/v3/client/ns/{what...}"}) {
    for (const auto method : {http::Method::get, http::Method::post, http::Method::put, http::Method::delete_})
      router.add(method, discovery, refuse_discovery);
  }
}

}  // namespace cc::api::nacos
