#include "server/service/access/login.h"

#include "base/text/text.h"
#include "server/api/native/handler.h"
#include "server/api/native/identity/identity_json.h"
#include "server/api/native/json_members.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/identity/token.h"

namespace cc::api::native {
namespace {

Task<Result<http::Response>> log_in(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const json::object body, object_of(request, {"username", "password"}));
  CO_TRY(std::string user, required_string(body, "username"));
  CO_TRY(std::string password, required_string(body, "password"));
  CO_TRY(const service::Login login, co_await service::log_in(context, call, std::move(user), std::move(password)));
  http::Response response = json_response(
      200, json::object{{"token", login.token}, {"expires_at", format_time(login.expires)}, {"user", login.user}});
  response.header("Cache-Control", "no-store");
  co_return response;
}

// A client that is logged in at another node calls this before it sends its token here. A man in the middle cannot
// reuse the response as its own: the proof includes the connection.
Task<Result<http::Response>> prove(service::Context& context, service::Call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const json::object body, object_of(request, {"claims", "challenge"}));
  CO_TRY(const std::string claims, required_string(body, "claims"));
  CO_TRY(const std::string challenge, required_string(body, "challenge"));
  CO_TRY(const std::string proof,
         identity::prove_secret(claims, context.jwt_secret, challenge + "\n" + request.channel()));
  co_return json_response(200, json::object{{"proof", proof}});
}

Task<Result<http::Response>> log_out(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRYV(co_await service::log_out(context, call));
  co_return http::Response(204);
}

std::string_view to_string(identity::Caller::Kind kind) {
  switch (kind) {
    case identity::Caller::Kind::user:
      return "user";
    case identity::Caller::Kind::access_key:
      return "access_key";
    default:
      return "system";
  }
}

Task<Result<http::Response>> who_am_i(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRYV(service::require_login(context, call, "whoami"));
  const identity::Caller& caller = *call.caller;
  json::object body{{"name", caller.name}, {"kind", to_string(caller.kind)}};
  if (caller.expires != Wall{}) body["expires_at"] = format_time(caller.expires);
  body["grants"] = grants_json(caller.grants);
  co_return json_response(200, body);
}

}  // namespace

void add_login_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::post, "/v1/login", without_authentication(context, log_in), http::Cost::bounded);
  router.add(http::Method::post, "/v1/login/proof", without_authentication(context, prove));
  router.add(http::Method::post, "/v1/logout", authenticated(context, log_out));
  router.add(http::Method::get, "/v1/whoami", authenticated(context, who_am_i));
}

}  // namespace cc::api::native
