// Keeps a pipeline from undoing what people did: docs/decisions/0067-git-and-people.md.
#pragma once

#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/context.h"

namespace cc::service {

// ReleaseInfo::source for the contents of the call: that of the job's token, otherwise the stated one. "" for a user
// who names no commit: such a change is one by hand.
std::string get_release_source(const RequestContext& ctx);

// Whether the command has contents of a pipeline that does not force them. Without the header of a pipeline, an access
// key's publish by /v1 counts too, but only rollbacks and stopped rollouts hold it up.
bool needs_pipeline_check(const ServiceContext& services, const RequestContext& ctx, const log::Command& command);

// Returns conflict if the command, a publish, a gray release or a change request, would bring back a value that was
// rolled back, stopped in a rollout or replaced by hand since the pipeline last had the config. A publish must not
// overwrite a value that was set by hand either. The error names keys, but no values, and the result confirms no guess
// of a secret content. Otherwise marks a pipeline's command, so that the state refuses it if one of these happens
// before it is applied. requires: the permissions were checked
Task<Result<>> check_pipeline_conflicts(ServiceContext& services, const RequestContext& ctx, log::Command& command);

}  // namespace cc::service
