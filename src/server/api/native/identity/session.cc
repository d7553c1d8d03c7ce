// The login of the web console: the same as /v1/login, but the token is in a cookie that scripts cannot read.
#include <chrono>
#include <utility>

#include "contract/identity/login.h"
#include "server/api/native/routes.h"
#include "server/api/session_cookie.h"
#include "server/service/access/login.h"

namespace cc::api::native {
namespace {

using service::RequestContext;
using service::ServiceContext;

using SessionReply = Reply<contract::ConsoleSession>;

// `user`: null without a login.
SessionReply session_reply(const ServiceContext& services, const User* user, Timestamp expires) {
  contract::ConsoleSession session{.version = std::string(services.node_version)};
  session.password_enabled = services.allow_local_passwords || services.has_ldap;
  session.development_mode = services.is_development;
  if (!services.sso_name.empty()) session.sso = {.name = services.sso_name, .url = services.sso_url};
  if (user != nullptr) {
    session.ldap_enabled = services.has_ldap;
    const identity::CallerPtr caller =
        services.user_directory->find_caller_by_name(user->name, services.clock.wall_time());
    session.user = {.name = user->name,
                    .display_name = user->display_name,
                    .expires_at = expires,
                    .grants = caller ? caller->grants : std::vector<Grant>()};
    session.shared_application = services.user_directory->auth_policy().shared_application;
  }
  return {std::move(session), {.headers = {{"Cache-Control", "no-store"}}}};
}

SessionReply login_reply(const ServiceContext& services, const http::Request& request,
                         const contract::LoginResponse& login) {
  const auto lifetime = std::chrono::ceil<std::chrono::seconds>(login.expires_at - services.clock.wall_time());
  SessionReply reply = session_reply(services, services.user_directory->find_user(login.user), login.expires_at);
  reply.metadata.headers.emplace_back("Set-Cookie", make_session_cookie(services, request, login.token, lifetime));
  return reply;
}

// The caller, or an anonymous call if the credential is missing or invalid. A login is possible with any Host header.
Result<RequestContext> authenticate_or_anonymous(ServiceContext& services, const http::Request& request) {
  auto ctx = authenticate(services, request);
  if (ctx || ctx.error().code != Code::unauthenticated) return ctx;
  return make_anonymous_context(services, request);
}

Task<Result<http::Response>> get_session(ServiceContext& services, const RequestContext&, contract::Empty,
                                         http::Request& request) {
  CO_TRY(const service::ReadConsistency consistency, parse_consistency(request));
  CO_TRY(RequestContext ctx, authenticate_or_anonymous(services, request));
  if (consistency.has_requirements() && ctx.caller->kind != identity::Caller::Kind::anonymous) {
    CO_TRYV(co_await service::await_consistency(services, ctx.session, ctx.deadline, consistency));
    CO_TRY(ctx, authenticate_or_anonymous(services, request));
  }
  const identity::Caller& caller = *ctx.caller;
  const bool is_user = caller.kind == identity::Caller::Kind::user;
  SessionReply reply =
      session_reply(services, is_user ? services.user_directory->find_user(caller.name) : nullptr, caller.expires_at);
  if (caller.can_see_scope())  // also access keys, and anonymous readers
    reply.body.shared_application = services.user_directory->auth_policy().shared_application;
  http::Response response = encode_response(contract::kGetSession, ctx, &reply.body, reply.metadata);
  mark_response_if_stale(services, response);
  co_return response;
}

Task<Result<SessionReply>> create_session(ServiceContext& services, const RequestContext& ctx,
                                          contract::LoginRequest credentials, http::Request& request) {
  std::string device_token(extract_device_token(services, request));
  CO_TRY(const auto login, co_await service::log_in(services, ctx, std::move(credentials.username),
                                                    std::move(credentials.password), std::move(device_token)));
  SessionReply reply = login_reply(services, request, login);
  reply.metadata.headers.emplace_back("Set-Cookie", make_device_cookie(services, request, login.device_token));
  co_return reply;
}

Result<SessionReply> renew_session(ServiceContext& services, const RequestContext& ctx,
                                   const contract::ConsoleSessionRequest&, http::Request& request) {
  TRY(const auto login, service::renew_login(services, ctx));
  return login_reply(services, request, login);
}

// Removes the cookie also if the session has already ended.
Task<Result<Reply<contract::Empty>>> end_session(ServiceContext& services, const RequestContext& anonymous,
                                                 contract::ConsoleSessionRequest, http::Request& request) {
  CO_TRY(RequestContext ctx, authenticate_or_anonymous(services, request));
  ctx.freshness = anonymous.freshness;
  if (ctx.caller->kind != identity::Caller::Kind::anonymous) CO_TRYV(co_await service::log_out(services, ctx));
  const std::string expired = make_session_cookie(services, request, "", std::chrono::seconds(0));
  co_return Reply{contract::Empty{}, {.headers = {{"Set-Cookie", expired}}}};
}

}  // namespace

void add_session_routes(RouteRegistry& routes) {
  routes.add_route(contract::kGetSession, get_session);
  routes.add_route(contract::kCreateSession, create_session, {.forward_to_voter = true});
  routes.add_route(contract::kRenewSession, renew_session, {.forward_to_voter = true});
  routes.add_route(contract::kEndSession, end_session);
}

}  // namespace cc::api::native
