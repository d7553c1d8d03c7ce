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
Task<Result<contract::RollbackPreview>> preview_rollback(Context& context, const Call& call,
                                                         contract::RollbackTarget target);
// conflict if a config has changed since the preview, or without `force` since the revision.
Task<Result<Change>> roll_back_configs(Context& context, const Call& call, contract::Rollback wanted);
Task<Result<ChangeRequestDone>> open_rollback_request(Context& context, const Call& call,
                                                      contract::RollbackRequest wanted);

}  // namespace cc::service
