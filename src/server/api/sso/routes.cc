#include "server/api/sso/routes.h"

#include <functional>
#include <utility>

#include <fmt/format.h>

#include "base/log.h"
#include "base/text/text.h"
#include "server/api/authentication.h"
#include "server/api/forwarding.h"
#include "server/api/native/handler.h"
#include "server/api/session_cookie.h"
#include "server/api/sso/errors.h"
#include "server/api/sso/login_state.h"
#include "server/service/access/sso.h"
#include "server/service/on_worker.h"

namespace cc::api::sso {
namespace {

namespace json = boost::json;

struct SignOn {
  Provider& provider;
  const Options& options;
};

http::Response redirect(std::string_view to) {
  http::Response response(302);
  response.header("Location", to).header("Cache-Control", "no-store");
  return response;
}

// The console gets only an error code: a link cannot insert text into the console.
http::Response back_with(std::string_view error) {
  return redirect(fmt::format("/console/?login={}", error));
}

std::string_view login_result_of(Code code) {
  switch (code) {
    case Code::permission_denied:
    case Code::invalid_argument:
      return "refused";
    case Code::unavailable:
    case Code::timeout:
    case Code::exhausted:
      return "unavailable";
    default:
      return "failed";
  }
}

http::Response refuse(service::Context& context, const service::Call& call, const Error& why) {
  service::record_refused_sso(context, call, why);
  return back_with(login_result_of(why.code));
}

std::string cookie_of(std::string_view state) {
  return fmt::format("config-center-sso-{}", state.substr(0, 8));
}

std::string callback_url(const SignOn& at, const http::Request& request) {
  std::string base = request.forwarded != nullptr ? request.forwarded->url : at.options.url;
  if (base.empty()) base = fmt::format("{}://{}", came_over_tls(request) ? "https" : "http", request.header("Host"));
  while (base.ends_with('/'))
    base.pop_back();
  return base + "/v1/sso/callback";
}

Task<Result<http::Response>> leave(const SignOn& at, service::Context& context, service::Call call,
                                   http::Request& request) {
  CO_TRYV(native::only_query(request, {"return"}));
  const LoginState state = new_login_state(page_of_console(request.query("return").value_or("")), context.clock.wall());
  const auto endpoint = co_await service::on_worker(
      context, call, service::Work::sso, [&](const Deadline&) { return at.provider.authorization_endpoint(); });
  if (!endpoint) co_return refuse(context, call, endpoint.error());
  http::Response response = redirect(
      fmt::format("{}{}response_type=code&client_id={}&redirect_uri={}&scope={}&state={}&nonce={}&code_challenge={}"
                  "&code_challenge_method=S256",
                  *endpoint, endpoint->contains('?') ? '&' : '?', percent_encode(at.provider.options().client_id),
                  percent_encode(callback_url(at, request)), percent_encode(at.options.scopes), state.state,
                  state.nonce, code_challenge(state.verifier)));
  // Lax: the provider redirects the browser from another site.
  response.header("Set-Cookie",
                  fmt::format("{}={}; Path=/v1/sso/; Max-Age={}; HttpOnly; SameSite=Lax{}", cookie_of(state.state),
                              sign_login_state(state, context.jwt_secret), std::chrono::seconds(kLoginTime).count(),
                              came_over_tls(request) ? "; Secure" : ""));
  co_return response;
}

std::vector<std::string> texts_in(const json::object& claims, std::string_view name) {
  std::vector<std::string> out;
  const json::value* const value = identity::find_claim(claims, name);
  if (value != nullptr && value->is_string()) out.emplace_back(value->get_string());
  if (value != nullptr && value->is_array()) {
    for (const json::value& each : value->get_array()) {
      if (each.is_string()) out.emplace_back(each.get_string());
    }
  }
  return out;
}

std::string first_text(const json::object& claims, std::string_view name) {
  std::vector<std::string> texts = texts_in(claims, name);
  return texts.empty() ? std::string() : std::move(texts.front());
}

Result<service::SsoIdentity> identity_in(const json::object& claims, const SignOn& at) {
  if (!at.options.grants.empty()) TRYV(identity::check_groups_given(claims, at.options.groups_claim));
  service::SsoIdentity identity{.issuer = at.provider.options().issuer,
                                .subject = first_text(claims, "sub"),
                                .name = first_text(claims, at.options.user_claim),
                                .display_name = first_text(claims, "name"),
                                .groups = texts_in(claims, at.options.groups_claim)};
  // Not an error: some providers leave the claim out for a user without groups.
  if (!at.options.grants.empty() && identity::find_claim(claims, at.options.groups_claim) == nullptr) {
    Logger("sso").warn("the provider returns no groups for a user; check the setting sso.groups_claim",
                       {{"user", identity.name}, {"claim", at.options.groups_claim}});
  }
  if (!identity.name.empty()) return identity;
  return fail(errors::UserClaimMissing{.claim = at.options.user_claim});
}

Task<Result<http::Response>> come_back(const SignOn& at, service::Context& context, service::Call call,
                                       http::Request& request) {
  const std::string given = request.query("state").value_or("");
  const std::string name = cookie_of(given);
  const auto cookie = find_cookie(request.header("Cookie"), name);
  auto state = read_login_state(cookie, context.jwt_secret, context.clock.wall());
  if (!state && !context.previous_jwt_secret.empty())
    state = read_login_state(cookie, context.previous_jwt_secret, context.clock.wall());
  if (!state || state->state != given) co_return back_with("expired");
  if (const auto error = request.query("error")) {
    const std::string why = request.query("error_description").value_or("");
    co_return refuse(context, call, errors::ProviderReportsError{.error = *error, .description = why});
  }
  const Redemption redemption{.code = request.query("code").value_or(""),
                              .verifier = state->verifier,
                              .redirect_uri = callback_url(at, request),
                              .nonce = state->nonce};
  const auto claims = co_await service::on_worker(context, call, service::Work::sso,
                                                  [&](const Deadline&) { return at.provider.redeem(redemption); });
  if (!claims) co_return refuse(context, call, claims.error());
  auto identity = identity_in(*claims, at);
  if (!identity) co_return refuse(context, call, identity.error());
  const auto login = co_await service::log_in_by_sso(context, call, *std::move(identity), at.options.grants);
  if (!login) co_return refuse(context, call, login.error());
  http::Response response = redirect(state->page);
  response.header("Set-Cookie", set_session_cookie(context, request, login->token,
                                                   std::chrono::floor<std::chrono::seconds>(context.jwt_expiration)));
  response.header("Set-Cookie", fmt::format("{}=; Path=/v1/sso/; Max-Age=0", name));
  co_return response;
}

}  // namespace

void add_routes(http::Router& router, service::Context& context, SingleSignOn& sso) {
  const SignOn at{sso.provider, sso.options};
  context.sso_name = sso.options.name;
  context.sso_url = sso.options.url;
  const auto unavailable = [](const Error& why, const http::Request&) { return back_with(login_result_of(why.code)); };
  router.add(http::Method::get, "/v1/sso/login",
             at_voter(context, native::without_authentication(context, std::bind_front(leave, at)), unavailable));
  router.add(http::Method::get, "/v1/sso/callback",
             at_voter(context, native::without_authentication(context, std::bind_front(come_back, at)), unavailable));
}

}  // namespace cc::api::sso
