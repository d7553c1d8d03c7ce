// Rolls back several configs in one commit: either those of a revision, or a whole scope to a point in time. The
// preview, the rollback and the change request share one planner. All three fail with not_found if history that they
// need is missing.
#pragma once

#include "base/async/task.h"
#include "contract/configs/rollback.h"
#include "server/service/change_requests/change_requests.h"
#include "server/service/configs/configs.h"
#include "server/service/context.h"

namespace cc::service {

// Reports what a rollback would do, and whether it would be rejected. Uses a strong read.
Task<Result<contract::RollbackPreview>> preview_rollback(ServiceContext& services, const RequestContext& ctx,
                                                         contract::RollbackTarget target);
// Fails with conflict if a config has changed since the preview or, without `force`, since the target revision.
Task<Result<PublishResult>> roll_back_configs(ServiceContext& services, const RequestContext& ctx,
                                              contract::RollbackRequest request);
// Opens a change request with the rollback instead of publishing it.
Task<Result<ChangeRequestResult>> open_rollback_request(ServiceContext& services, const RequestContext& ctx,
                                                        contract::ProposeRollbackRequest request);

}  // namespace cc::service
