#include "service/admin_helpers.h"

#include "proto/command.pb.h"
#include "service/propose.h"

namespace cc::service {

Task<Result<CommitResult>> propose_done(Context& context, const Call& call, log::Command command) {
  CO_TRY(const log::Outcome outcome, co_await propose(context, call, std::move(command)));
  CommitResult done{
      .revision = outcome.revision(), .created = outcome.created(), .repeated = outcome.repeated_request()};
  for (const log::Dependent& one : outcome.dependents())
    done.dependents.push_back({.kind = one.kind(), .name = one.name(), .scope = one.scope(), .effect = one.effect()});
  co_return done;
}

}  // namespace cc::service
