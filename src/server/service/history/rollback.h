// Rolls back several configs in one commit: those of a revision, or all of a place to how they were at a time. The
// preview, the rollback and its change request are made of the same plan.
#pragma once

#include "base/async/task.h"
#include "contract/configs/rollback.h"
#include "server/service/change_requests/change_requests.h"
#include "server/service/configs/configs.h"
#include "server/service/context.h"

namespace cc::service {

// All three return not_found if a part of the history that they need is missing.
Task<Result<contract::RollbackPreview>> preview_rollback(ServiceContext& services, const RequestContext& ctx,
                                                         contract::RollbackTarget target);
// conflict if a config has changed since the preview, or without `force` since the revision.
Task<Result<PublishResult>> roll_back_configs(ServiceContext& services, const RequestContext& ctx,
                                              contract::RollbackRequest request);
Task<Result<ChangeRequestResult>> open_rollback_request(ServiceContext& services, const RequestContext& ctx,
                                                        contract::RollbackProposal request);

}  // namespace cc::service
