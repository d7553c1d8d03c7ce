// The state's part of the check that a pipeline undoes nothing that people did:
// server/service/configs/pipeline_check.h. Both functions do nothing for a command without `pipeline_checked`.
#pragma once

#include <string>

#include "base/result.h"

namespace cc::state {

class ApplyContext;

// Refuses the command as outdated if the config was changed by hand or rolled back after the node's check, or if one of
// its gray releases was abandoned.
Result<> check_pipeline_is_current(ApplyContext& context, const std::string& address);

// For a config that is equal to the pipeline's file, and so gets no release: notes that the file has all changes so
// far.
void mark_pipeline_in_sync(ApplyContext& context, const std::string& address);

}  // namespace cc::state
