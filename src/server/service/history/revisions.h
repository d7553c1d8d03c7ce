// Revisions: the configs that a commit changed, and rolling back a whole commit.
#pragma once

#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/releases.h"
#include "server/service/configs/configs.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Returns only configs that the caller may read. not_found when the commit changed none, or its releases were deleted.
Task<Result<std::vector<state::ConfigChange>>> list_revision_changes(ServiceContext& services,
                                                                     const RequestContext& ctx, Revision revision);

// The same with the contents that gray releases got in the commit. not_found if there is neither.
Task<Result<contract::RevisionChanges>> describe_revision(ServiceContext& services, const RequestContext& ctx,
                                                          contract::ReadRevisionRequest request);

// Restores each config that the commit changed: publishes the previous release, or deletes the config. All in one
// commit or none. conflict when one of them has changed since then.
Task<Result<PublishResult>> roll_back_revision(ServiceContext& services, const RequestContext& ctx,
                                               contract::RollBackRevisionRequest request);

}  // namespace cc::service
