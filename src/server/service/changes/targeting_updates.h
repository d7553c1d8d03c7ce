// Completes a targeting, which names only what it changes, with the audience and steps that a change has.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "contract/changes/changes.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// Validates `targeting`, and merges it with the audience and steps of `change`. Encrypts a guard, so check permissions
// first.
Task<Result<log::Targeting>> merge_targeting(ServiceContext& services, const RequestContext& ctx, const Change& change,
                                             const contract::Targeting& targeting);

// An open change with a name was reviewed as new content for the gray release of that name. Gives the request to
// publish it that audience, unless it has its own. Fails with conflict if the gray release has ended, and with
// invalid_argument if the request has a time.
Task<Result<>> target_named_gray_release(ServiceContext& services, const RequestContext& ctx, const Change& change,
                                         contract::PublishChangeRequest& request);

}  // namespace cc::service
