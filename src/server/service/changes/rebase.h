// Brings a pending change up to date with what was published while it waited.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "model/changes/change.h"
#include "server/service/context.h"

namespace cc::service {

// Returns true if the config has been published since the edit's base release.
bool has_outdated_base(const ServiceContext& services, const Edit& edit);

// Merges the outdated edits with the published releases, and commits them. Fails with conflict if both alter the same
// line. Secrets are never merged, because the author of the edit could then read the published one. `change` must have
// its contents. Checks no permissions.
Task<Result<>> rebase_change(ServiceContext& services, const RequestContext& ctx, const Change& change);

}  // namespace cc::service
