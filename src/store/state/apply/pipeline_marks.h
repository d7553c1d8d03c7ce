// The apply-time half of the check that a pipeline does not undo manual changes
// (server/service/configs/pipeline_check.h), and the record of which pipeline may prune a config.
#pragma once

#include <string>

#include "base/result.h"

namespace cc::state {

class ApplyContext;

// Rejects the command as outdated if, since the proposer's check, the config was changed manually or rolled back, or
// a change that edits it was stopped. For an access key that is no pipeline, only rollbacks and the releases of
// people count. Accepts a command without `pipeline_checked_revision`.
Result<> check_unchanged_since_ci_check(ApplyContext& context, const std::string& address);

// Records that the pipeline's file includes all changes so far. Call it for a config that gets no release because it
// already equals the file. Does nothing for a command that does not come from files in Git or from a pipeline.
void record_ci_sync(ApplyContext& context, const std::string& address);

}  // namespace cc::state
