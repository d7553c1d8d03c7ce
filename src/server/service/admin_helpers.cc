#include "server/service/admin_helpers.h"

#include <memory>
#include <utility>

#include "base/crypto/crypto.h"
#include "server/service/propose.h"
#include "store/proto/command.pb.h"

namespace cc::service {

identity::CallerPtr system_caller() {
  return std::make_shared<const identity::Caller>(
      identity::Caller{.kind = identity::Caller::Kind::system, .name = "system"});
}

Task<Result<RequestContext>> make_system_context(ServiceContext& services) {
  RequestContext ctx{.caller = system_caller(),
                     .request_id = random_id(),
                     .deadline = services.clock.now() + services.request_timeout};
  CO_TRY(const FreshnessProof proof, co_await confirm_freshness_with_leader(services, ctx.deadline));
  proof.attach_to(ctx);
  co_return ctx;
}

RequestContext with_system_caller(RequestContext ctx) {
  ctx.caller = system_caller();
  ctx.idempotency_key.clear();
  return ctx;
}

Task<Result<CommitResult>> commit_command(ServiceContext& services, const RequestContext& ctx, log::Command command) {
  CO_TRY(const log::Outcome outcome, co_await propose(services, ctx, std::move(command)));
  CommitResult result{.revision = outcome.revision(), .created = outcome.created(), .replayed = outcome.is_duplicate()};
  for (const log::Dependent& dependent : outcome.dependents())
    result.dependents.push_back(
        {.kind = dependent.kind(), .name = dependent.name(), .scope = dependent.scope(), .effect = dependent.effect()});
  co_return result;
}

}  // namespace cc::service
