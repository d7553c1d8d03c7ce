// Keeps a pipeline from undoing what people did: docs/decisions/0067-git-and-people.md.
#pragma once

#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/context.h"

namespace cc::service {

// Returns ReleaseInfo::provenance_json for this request: the source in the job's token, or else the one that the
// request states. Returns "" for a user who names no commit, which counts as a manual change.
std::string release_source_json(const RequestContext& ctx);

// Returns true if the command carries content from a pipeline and is not forced. An access key's publish through /v1
// counts even without the pipeline header, but only rollbacks and stopped rollouts block it.
bool needs_ci_pipeline_check(const ServiceContext& services, const RequestContext& ctx, const log::Command& command);

// Fails with conflict if the command (a publish, gray release or change request) would bring back a value that was
// rolled back, stopped in a rollout or manually replaced since the pipeline last synced the config. A publish must not
// overwrite a manually set value either. The error names keys but no values, and the result cannot confirm a guessed
// secret.
//
// Stamps a pipeline's command with the checked revision, so that the state rejects it if such an intervention happens
// before it is applied. The caller must have checked permissions.
Task<Result<>> check_ci_pipeline_conflicts(ServiceContext& services, const RequestContext& ctx, log::Command& command);

}  // namespace cc::service
