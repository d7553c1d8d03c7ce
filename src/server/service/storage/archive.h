// Status, verification and rebuild of the archive in PostgreSQL.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "model/projection_status.h"
#include "server/archive/archive.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"

namespace cc::service {

// Requires a login. This and the functions below fail with not_found if the node has no archive.
Task<Result<ProjectionStatus>> read_archive_status(ServiceContext& services, const RequestContext& ctx);

// Verifies one batch of the archive, starting after `after`. Requires the permission `operate`.
Task<Result<archive::Archive::VerifyResult>> verify_archive(ServiceContext& services, const RequestContext& ctx,
                                                            state::FeedPosition after);

// Requires the permission `operate`. Writes an audit record.
Task<Result<CommitResult>> rebuild_archive(ServiceContext& services, const RequestContext& ctx);

}  // namespace cc::service
