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

Task<Result<Call>> system_call(Context& context) {
  Call call{.caller = system_caller(), .request_id = random_id(), .deadline = context.clock.now() + context.timeout};
  CO_TRY(const Current current, co_await confirm_current(context, call.deadline));
  current.give_to(call);
  co_return call;
}

Call as_system(Call call) {
  call.caller = system_caller();
  call.idempotency_key.clear();
  return call;
}

Task<Result<CommitResult>> propose_done(Context& context, const Call& call, log::Command command) {
  CO_TRY(const log::Outcome outcome, co_await propose(context, call, std::move(command)));
  CommitResult done{
      .revision = outcome.revision(), .created = outcome.created(), .repeated = outcome.repeated_request()};
  for (const log::Dependent& one : outcome.dependents())
    done.dependents.push_back({.kind = one.kind(), .name = one.name(), .scope = one.scope(), .effect = one.effect()});
  co_return done;
}

}  // namespace cc::service
