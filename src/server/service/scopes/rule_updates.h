// Turns a request that names only some of an environment's or a team's rules into a command.
#pragma once

#include "base/result.h"
#include "contract/scopes/environments.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// Validates the approvals, freeze times, steps and exemptions of `request`, and merges them with `stored`. The command
// has its base, so it keeps what others change before it is applied, or is rejected as outdated. Check permissions
// first.
Result<log::PutEnvironment> plan_rule_update(ServiceContext& services, contract::PutEnvironmentRequest request,
                                             const Environment& stored);
// Returns false if plan_rule_update() does not look at `stored`.
bool needs_stored_rules(const contract::PutEnvironmentRequest& request);

}  // namespace cc::service
