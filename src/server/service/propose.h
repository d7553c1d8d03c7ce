// Proposing changes: commands for the log.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/context.h"

namespace cc::service {

// Adds time and actor to the command and proposes it. Resumes on this I/O thread when all I/O threads of the node have
// the result. If the state machine refuses the command, returns its error. The messages of `unavailable` and `timeout`
// contain whether the change may have been made. With RequestContext::dry_run it only checks the command by the same
// rules, and returns the error that it would get, or an outcome without configs. unavailable without
// RequestContext::current.
Task<Result<log::Outcome>> propose(ServiceContext& services, const RequestContext& ctx, log::Command command);

// Some commands depend on data that may change before the commit, such as whether a config is secret. The state machine
// then refuses the command with the detail "outdated", and it must be built again:
//
//   Result<log::Outcome> outcome;
//   ProposalRetryPolicy retry;
//   do {
//     outcome = co_await propose(context, call, make_command());
//   } while (co_await retry.should_retry(context, call, outcome));
class ProposalRetryPolicy {
 public:
  // Waits until this node has the state that the outcome refers to.
  Task<bool> should_retry(ServiceContext& services, const RequestContext& ctx, const Result<log::Outcome>& outcome);

 private:
  int attempt_count_ = 0;
};

// unavailable while some nodes of the cluster do not support this version of the commands. `feature` names the feature
// in the error.
Result<> require_command_version(const ServiceContext& services, std::uint32_t version, std::string_view feature);

}  // namespace cc::service
