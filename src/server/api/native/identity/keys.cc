#include "base/text/text.h"
#include "server/api/native/handler.h"
#include "server/api/native/identity/identity_json.h"
#include "server/api/native/json_members.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/access/manage_access_keys.h"

namespace cc::api::native {
namespace {

Task<Result<http::Response>> list_keys(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"limit", "cursor"}));
  CO_TRY(const PageRequest page, page_of(request));
  CO_TRY(const auto keys, service::list_keys(context, call, page));
  co_return json_response(200, page_json(keys, key_json));
}

// A forgotten application must not give a key for all of them: such a key has to name its role.
Result<std::vector<std::string>> applications_of_key(const json::object& body, bool has_role) {
  TRY(auto applications, optional_strings(body, "applications"));
  TRY(const auto one, optional_string(body, "application"));
  if (one && !applications.empty()) return fail(Code::invalid_argument, "give application or applications, not both");
  if (one) applications.push_back(*one);
  if (applications.empty() && !has_role) {
    return fail(Code::invalid_argument,
                "give application or applications; a key that reads a whole environment needs \"role\": \"viewer\"");
  }
  return applications;
}

Task<Result<http::Response>> create_key(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const json::object body, object_of(request, {"application", "applications", "environment", "description",
                                                      "addresses", "expires_at", "role", "secrets"}));
  service::KeyRequest wanted;
  CO_TRY(const auto role, optional_string(body, "role"));
  if (role) {
    CO_TRY(wanted.role, parse_role(*role));
  }
  CO_TRY(wanted.applications, applications_of_key(body, role.has_value()));
  CO_TRY(wanted.secrets, optional_bool(body, "secrets"));
  CO_TRY(wanted.environment, string_in(body, "environment"));
  CO_TRY(wanted.description, string_in(body, "description"));
  CO_TRY(wanted.addresses, optional_strings(body, "addresses"));
  CO_TRY(const auto expires, optional_string(body, "expires_at"));
  if (expires) {
    CO_TRY(wanted.expires, parse_time(*expires));
  }
  CO_TRY(const service::CreatedKey created, co_await service::create_key(context, call, std::move(wanted)));
  if (call.dry_run) co_return http::Response(204);
  json::object answer = key_json(created.key);
  answer["key"] = created.text;
  http::Response response = json_response(201, answer);
  response.header("Cache-Control", "no-store");
  mark_repeated(response, created.repeated);
  co_return response;
}

Task<Result<http::Response>> revoke_key(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const service::RevokedKey revoked, co_await service::revoke_key(context, call, request.captures[0]));
  json::object body = key_json(revoked.key);
  put_dependents(body, revoked.dependents);
  http::Response response = json_response(200, body);
  mark_repeated(response, revoked.repeated);
  co_return response;
}

}  // namespace

void add_key_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/keys", authenticated(context, list_keys));
  router.add(http::Method::post, "/v1/keys", authenticated(context, create_key));
  router.add(http::Method::delete_, "/v1/keys/{id}", authenticated(context, revoke_key));
}

}  // namespace cc::api::native
