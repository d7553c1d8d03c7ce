// Submits commands to the Raft log.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/context.h"

namespace cc::service {

// Stamps `command` with the time, actor and idempotency key, and proposes it. Resumes on this I/O thread once all I/O
// threads of the node have the result. The caller must have checked permissions.
//
// Returns the state machine's error if it rejects the command. Fails with unavailable if ctx.freshness is not set,
// except in a dry run. The messages of unavailable and timeout say whether the change may have been made.
//
// With ctx.dry_run, checks the command by the same rules without applying it, and returns the error that it would cause
// or an outcome without configs.
Task<Result<log::Outcome>> propose(ServiceContext& services, const RequestContext& ctx, log::Command command);

// Some commands depend on data that may change before the commit, such as whether a config is secret. The state machine
// then rejects the command with errors::Outdated, and it must be rebuilt. Retrying is safe because a rejected command
// is not applied.
//
//   Result<log::Outcome> outcome;
//   ProposalRetryPolicy retry;
//   do {
//     outcome = co_await propose(services, ctx, make_command());
//   } while (co_await retry.should_retry(services, ctx, outcome));
class ProposalRetryPolicy {
 public:
  // Returns true if the command was outdated, after waiting for this node to catch up. Allows five attempts in total.
  Task<bool> should_retry(ServiceContext& services, const RequestContext& ctx, const Result<log::Outcome>& outcome);

 private:
  int attempt_count_ = 0;
};

// Fails with unavailable until all nodes support command version `version`. `feature` appears in the error message.
Result<> require_command_version(const ServiceContext& services, std::uint32_t version, std::string_view feature);

}  // namespace cc::service
