// Logins with a token.
#include "contract/identity/login.h"

#include "server/api/native/routes.h"
#include "server/identity/token.h"
#include "server/service/access/login.h"

namespace cc::api::native {
namespace {

using service::Call;
using service::Context;

Task<Result<Reply<contract::Token>>> log_in(Context& context, const Call& call, contract::LoginRequest request) {
  CO_TRY(const auto login,
         co_await service::log_in(context, call, std::move(request.username), std::move(request.password)));
  co_return Reply{login, {.headers = {{"Cache-Control", "no-store"}}}};
}

// A client that is logged in at another node calls this before it sends its token here. A man in the middle cannot
// reuse the response as its own: the proof includes the connection.
Result<contract::Proof> prove(Context& context, const Call&, const contract::Challenge& asked, http::Request& request) {
  const std::string& secret = identity::names_secret(asked.claims, context.previous_jwt_secret)
                                  ? context.previous_jwt_secret
                                  : context.jwt_secret;
  TRY(std::string proof, identity::prove_secret(asked.claims, secret, asked.challenge + "\n" + request.channel()));
  return contract::Proof{std::move(proof)};
}

Task<Result<contract::Nothing>> log_out(Context& context, const Call& call, contract::Nothing) {
  CO_TRYV(co_await service::log_out(context, call));
  co_return contract::Nothing{};
}

std::string_view word_of_caller(identity::Caller::Kind kind) {
  switch (kind) {
    case identity::Caller::Kind::user:
      return "user";
    case identity::Caller::Kind::access_key:
      return "access_key";
    default:
      return "system";
  }
}

Result<contract::CallerSummary> who_am_i(Context& context, const Call& call, contract::Nothing) {
  TRYV(service::require_login(context, call, AuditAction::whoami));
  const identity::Caller& caller = *call.caller;
  return contract::CallerSummary{.name = caller.name,
                                 .kind = std::string(word_of_caller(caller.kind)),
                                 .expires = caller.expires,
                                 .grants = caller.grants,
                                 .workload = caller.workload};
}

}  // namespace

void add_login_routes(Routes& routes) {
  routes.serve(contract::kLogIn, log_in, {.cost = http::Cost::bounded, .at_voter = true});
  routes.serve(contract::kProveGroup, prove, {.at_voter = true});
  routes.serve(contract::kLogOut, log_out);
  routes.serve(contract::kWhoAmI, who_am_i);
}

}  // namespace cc::api::native
