// Issues a token for a user name and password, or for any user name and an access key. Most clients send them in the
// query: targets below /nacos are not written to logs or audit records.
#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <utility>

#include <boost/json.hpp>

#include "server/api/authentication.h"
#include "server/api/forwarding.h"
#include "server/api/nacos/credentials.h"
#include "server/api/nacos/handler.h"
#include "server/api/nacos/request.h"
#include "server/api/nacos/responses.h"

namespace cc::api::nacos {
namespace {

constexpr std::chrono::hours kKeyIsShownAgain{5};  // a client "logs in" again before this time is over

http::Response token_answer(const service::Context& context, std::string_view token, const std::string& user,
                            Wall expires) {
  const User* known = context.directory->find_user(user);
  const bool is_admin = known != nullptr && std::ranges::find(known->grants, Grant{.role = Role::admin, .scope = {}}) !=
                                                known->grants.end();
  const auto lives = std::chrono::duration_cast<std::chrono::seconds>(expires - context.clock.wall());
  http::Response response = http::Response::json(
      200, boost::json::serialize(boost::json::object{{"accessToken", token},
                                                      {"tokenTtl", std::max<std::int64_t>(lives.count(), 1)},
                                                      {"globalAdmin", is_admin},
                                                      {"username", user}}));
  response.header("Cache-Control", "no-store");
  return response;
}

// An access key is returned as the token. Like a login with a password, this does not count for the rate limits.
Result<http::Response> show_key(service::Context& context, const http::Request& request, const std::string& key,
                                const std::string& user) {
  const Wall now = context.clock.wall();
  const auto session = open_session(context, request, "Bearer " + key, now);
  if (!session) {
    record_refusal(context, request, session.error());
    TRYV(context.sessions.admit_unauthenticated(request.remote_address, context.clock.now()));
    return fail(session.error());
  }
  TRY(const auto caller, (*session)->caller(context.directory, now));
  Wall expires = now + kKeyIsShownAgain;
  if (caller->expires != Wall{}) expires = std::min(expires, caller->expires);
  return token_answer(context, key, user, expires);
}

Task<http::Response> log_in(service::Context& context, http::Request& request) {
  const Parameters parameters(request);
  std::string user = parameters.get("username"), password = parameters.get("password");
  if (is_access_key(password)) {
    auto shown = show_key(context, request, password, user);
    co_return shown ? *std::move(shown) : error_answer(Version::v1, shown.error());
  }
  const service::Call call = call_without_caller(context, request);
  const auto login = co_await log_in_at_voter(context, call, std::move(user), std::move(password));
  if (!login) co_return error_answer(Version::v1, login.error());
  co_return token_answer(context, login->token, login->user, login->expires);
}

}  // namespace

void add_login_routes(http::Router& router, service::Context& context) {
  for (const char* path : {"/nacos/v1/auth/login", "/nacos/v1/auth/users/login", "/nacos/v3/auth/user/login"}) {
    router.add(
        http::Method::post, path, [&context](http::Request& request) { return log_in(context, request); },
        http::Cost::bounded);
  }
}

}  // namespace cc::api::nacos
