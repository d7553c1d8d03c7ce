// Logins with a token.
#include "contract/identity/login.h"

#include "server/api/native/routes.h"
#include "server/identity/token.h"
#include "server/service/access/login.h"

namespace cc::api::native {
namespace {

using service::RequestContext;
using service::ServiceContext;

Task<Result<Reply<contract::LoginResponse>>> log_in(ServiceContext& services, const RequestContext& ctx,
                                                    contract::LoginRequest request) {
  CO_TRY(const auto login,
         co_await service::log_in(services, ctx, std::move(request.username), std::move(request.password)));
  co_return Reply{login, {.headers = {{"Cache-Control", "no-store"}}}};
}

// A client that is logged in at another node calls this before it sends its token here. A man in the middle cannot
// reuse the response as its own: the proof includes the connection.
Result<contract::ClusterIdentityProofResponse> prove(ServiceContext& services, const RequestContext&,
                                                     const contract::ClusterIdentityProofRequest& params,
                                                     http::Request& request) {
  const std::string& secret = identity::key_id_matches_secret(params.claims, services.previous_jwt_secret)
                                  ? services.previous_jwt_secret
                                  : services.jwt_secret;
  TRY(std::string proof,
      identity::compute_challenge_response(params.claims, secret, params.challenge + "\n" + request.channel_binding()));
  return contract::ClusterIdentityProofResponse{std::move(proof)};
}

Task<Result<contract::Empty>> log_out(ServiceContext& services, const RequestContext& ctx) {
  CO_TRYV(co_await service::log_out(services, ctx));
  co_return contract::Empty{};
}

std::string_view caller_kind_name(identity::Caller::Kind kind) {
  switch (kind) {
    case identity::Caller::Kind::user:
      return "user";
    case identity::Caller::Kind::access_key:
      return "access_key";
    default:
      return "system";
  }
}

Result<contract::WhoAmIResponse> who_am_i(ServiceContext& services, const RequestContext& ctx) {
  TRYV(service::require_login(services, ctx, AuditAction::whoami));
  const identity::Caller& caller = *ctx.caller;
  return contract::WhoAmIResponse{.name = caller.name,
                                  .kind = std::string(caller_kind_name(caller.kind)),
                                  .expires_at = caller.expires_at,
                                  .grants = caller.grants,
                                  .workload = caller.workload_description};
}

}  // namespace

void add_login_routes(RouteRegistry& routes) {
  routes.add_route(contract::kLogIn, log_in, {.cost = http::HandlerCost::bounded, .forward_to_voter = true});
  routes.add_route(contract::kProveClusterIdentity, prove, {.forward_to_voter = true});
  routes.add_route(contract::kLogOut, log_out);
  routes.add_route(contract::kWhoAmI, who_am_i);
}

}  // namespace cc::api::native
