// The login of the web console: the same as /v1/login, but the token is in a cookie that scripts cannot read.
#include <chrono>
#include <utility>

#include "base/text/text.h"
#include "server/api/native/handler.h"
#include "server/api/native/identity/identity_json.h"
#include "server/api/native/json_members.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/api/session_cookie.h"
#include "server/service/access/login.h"

namespace cc::api::native {
namespace {

// The data that a page needs first: the current user and the available login methods. `user` is null when not logged
// in.
http::Response session_response(const service::Context& context, const User* user, Wall expires) {
  json::object body{{"user", nullptr}, {"password", true}, {"sso", nullptr}, {"version", context.node_version}};
  if (!context.sso_name.empty()) body["sso"] = json::object{{"name", context.sso_name}};
  if (user != nullptr) {
    json::object one{{"name", user->name}};
    if (!user->display_name.empty()) one["display_name"] = user->display_name;
    one["expires_at"] = format_time(expires);
    one["grants"] = grants_json(user->grants);
    body["user"] = std::move(one);
  }
  http::Response response = json_response(200, body);
  response.header("Cache-Control", "no-store");
  return response;
}

http::Response logged_in(const service::Context& context, const http::Request& request, const service::Login& login) {
  const auto lifetime = std::chrono::ceil<std::chrono::seconds>(login.expires - context.clock.wall());
  http::Response response = session_response(context, context.directory->find_user(login.user), login.expires);
  response.header("Set-Cookie", set_session_cookie(context, request, login.token, lifetime));
  return response;
}

// The caller, or an anonymous call if the credential is missing or invalid. A login is possible with any Host header.
Result<service::Call> call_if_any(service::Context& context, const http::Request& request) {
  auto call = call_of(context, request);
  if (call || call.error().code != Code::unauthenticated) return call;
  return anonymous_call(context, request);
}

Task<Result<http::Response>> show_session(service::Context& context, service::Call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRY(const service::ReadConsistency wanted, consistency_of(request));
  CO_TRY(service::Call call, call_if_any(context, request));
  if (wanted.asked() && call.caller->kind != identity::Caller::Kind::anonymous) {
    CO_TRYV(co_await service::await_consistency(context, call.session, call.deadline, wanted));
    CO_TRY(call, call_if_any(context, request));
  }
  const identity::Caller& caller = *call.caller;
  const bool is_user = caller.kind == identity::Caller::Kind::user;
  http::Response response =
      session_response(context, is_user ? context.directory->find_user(caller.name) : nullptr, caller.expires);
  mark_stale(context, response);
  co_return response;
}

Task<Result<http::Response>> begin_session(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const json::object body, object_of(request, {"username", "password"}));
  CO_TRY(std::string user, required_string(body, "username"));
  CO_TRY(std::string password, required_string(body, "password"));
  std::string device_token(device_token_of(context, request));
  CO_TRY(const service::Login login,
         co_await service::log_in(context, call, std::move(user), std::move(password), std::move(device_token)));
  http::Response response = logged_in(context, request, login);
  response.header("Set-Cookie", set_device_cookie(context, request, login.device_token));
  co_return response;
}

Task<Result<http::Response>> renew_session(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const service::Login login, service::renew_login(context, call));
  co_return logged_in(context, request, login);
}

// Removes the cookie also if the session has already ended.
Task<Result<http::Response>> end_session(service::Context& context, service::Call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const service::Call call, call_if_any(context, request));
  if (call.caller->kind != identity::Caller::Kind::anonymous) CO_TRYV(co_await service::log_out(context, call));
  http::Response response(204);
  response.header("Set-Cookie", remove_session_cookie(context, request));
  co_return response;
}

}  // namespace

void add_session_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/session", without_authentication(context, show_session));
  router.add(http::Method::post, "/v1/session", without_authentication(context, begin_session));
  router.add(http::Method::put, "/v1/session", authenticated(context, renew_session));
  router.add(http::Method::delete_, "/v1/session", without_authentication(context, end_session));
}

}  // namespace cc::api::native
