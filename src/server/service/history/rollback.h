// Rolls back one config to a release, or several in one commit: those of a change or a revision, or a whole scope to a
// point in time. The preview and the rollback share one planner. All fail with not_found if history is missing.
#pragma once

#include <optional>

#include "base/async/task.h"
#include "contract/configs/rollback.h"
#include "model/changes/change.h"
#include "server/service/configs/configs.h"
#include "server/service/context.h"

namespace cc::log {
class StopChange;
}

namespace cc::service {

// Makes a new release with the content of an earlier one, and the current passwords. Without `force`, an access key
// cannot undo a person's recent rollback.
Task<Result<PublishResult>> roll_back_config(ServiceContext& services, const RequestContext& ctx,
                                             const ConfigAddress& address, ReleaseNumber target_release,
                                             std::string comment, std::optional<ExpectedRevision> expected_revision,
                                             bool force = false);

// Reports what a rollback would do, and whether it would be rejected. Uses a strong read.
Task<Result<contract::RollbackPreview>> preview_rollback(ServiceContext& services, const RequestContext& ctx,
                                                         contract::RollbackTarget target);

struct RollbackResult {
  PublishResult commit{};
  ChangeNumber change = 0;                // The target, if it is a change.
  std::optional<Error> already_undone{};  // Nothing was changed, because that change needs no rollback.
};
// Fails with conflict if a config has changed since the preview or, without `force`, since the target change or
// revision. Concurrent rollbacks of one change undo it once, and all succeed.
Task<Result<RollbackResult>> roll_back_configs(ServiceContext& services, const RequestContext& ctx,
                                               contract::RollbackRequest request);

// For the leader: undoes all of a change that has failed, and records `failure` in the same commit. Fails like
// roll_back_configs(), and with conflict if another change has touched its configs.
Task<Result<>> roll_back_failed_change(ServiceContext& services, const log::StopChange& failure);

}  // namespace cc::service
