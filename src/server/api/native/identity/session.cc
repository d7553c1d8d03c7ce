// The login of the web console: the same as /v1/login, but the token is in a cookie that scripts cannot read.
#include <chrono>
#include <utility>

#include "contract/identity/login.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/api/session_cookie.h"
#include "server/service/access/login.h"

namespace cc::api::native {
namespace {

using service::Call;
using service::Context;

using SessionReply = Reply<contract::ConsoleSession>;

// `user`: null without a login.
SessionReply session_reply(const Context& context, const User* user, Wall expires) {
  contract::ConsoleSession session{.version = std::string(context.node_version)};
  session.password = context.local_passwords || context.has_ldap;
  session.development = context.development;
  if (!context.sso_name.empty()) session.sso = {.name = context.sso_name, .url = context.sso_url};
  if (user != nullptr) {
    session.ldap = context.has_ldap;
    const identity::CallerPtr caller = context.directory->find_by_name(user->name, context.clock.wall());
    session.user = {.name = user->name,
                    .display_name = user->display_name,
                    .expires = expires,
                    .grants = caller ? caller->grants : std::vector<Grant>()};
    session.shared_application = context.directory->policy().shared_application;
  }
  return {std::move(session), {.headers = {{"Cache-Control", "no-store"}}}};
}

SessionReply logged_in(const Context& context, const http::Request& request, const contract::Token& login) {
  const auto lifetime = std::chrono::ceil<std::chrono::seconds>(login.expires - context.clock.wall());
  SessionReply reply = session_reply(context, context.directory->find_user(login.user), login.expires);
  reply.head.headers.emplace_back("Set-Cookie", set_session_cookie(context, request, login.token, lifetime));
  return reply;
}

// The caller, or an anonymous call if the credential is missing or invalid. A login is possible with any Host header.
Result<Call> call_if_any(Context& context, const http::Request& request) {
  auto call = call_of(context, request);
  if (call || call.error().code != Code::unauthenticated) return call;
  return anonymous_call(context, request);
}

Task<Result<http::Response>> show_session(Context& context, const Call&, contract::Nothing, http::Request& request) {
  CO_TRY(const service::ReadConsistency wanted, consistency_of(request));
  CO_TRY(Call call, call_if_any(context, request));
  if (wanted.asked() && call.caller->kind != identity::Caller::Kind::anonymous) {
    CO_TRYV(co_await service::await_consistency(context, call.session, call.deadline, wanted));
    CO_TRY(call, call_if_any(context, request));
  }
  const identity::Caller& caller = *call.caller;
  const bool is_user = caller.kind == identity::Caller::Kind::user;
  SessionReply reply =
      session_reply(context, is_user ? context.directory->find_user(caller.name) : nullptr, caller.expires);
  if (caller.may_somewhere(Permission::read))  // also access keys, and anonymous readers
    reply.body.shared_application = context.directory->policy().shared_application;
  http::Response response = write_response(contract::kGetSession, call, &reply.body, reply.head);
  mark_stale(context, response);
  co_return response;
}

Task<Result<SessionReply>> begin_session(Context& context, const Call& call, contract::LoginRequest given,
                                         http::Request& request) {
  std::string device_token(device_token_of(context, request));
  CO_TRY(const auto login, co_await service::log_in(context, call, std::move(given.username), std::move(given.password),
                                                    std::move(device_token)));
  SessionReply reply = logged_in(context, request, login);
  reply.head.headers.emplace_back("Set-Cookie", set_device_cookie(context, request, login.device_token));
  co_return reply;
}

Result<SessionReply> renew_session(Context& context, const Call& call, const contract::FromConsole&,
                                   http::Request& request) {
  TRY(const auto login, service::renew_login(context, call));
  return logged_in(context, request, login);
}

// Removes the cookie also if the session has already ended.
Task<Result<Reply<contract::Nothing>>> end_session(Context& context, const Call& anonymous, contract::FromConsole,
                                                   http::Request& request) {
  CO_TRY(Call call, call_if_any(context, request));
  call.current = anonymous.current;
  if (call.caller->kind != identity::Caller::Kind::anonymous) CO_TRYV(co_await service::log_out(context, call));
  co_return Reply{contract::Nothing{}, {.headers = {{"Set-Cookie", remove_session_cookie(context, request)}}}};
}

}  // namespace

void add_session_routes(Routes& routes) {
  routes.serve(contract::kGetSession, show_session);
  routes.serve(contract::kBeginSession, begin_session, {.at_voter = true});
  routes.serve(contract::kRenewSession, renew_session, {.at_voter = true});
  routes.serve(contract::kEndSession, end_session);
}

}  // namespace cc::api::native
