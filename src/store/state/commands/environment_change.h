// Converts an environment update to a command, and merges such a command into an environment.
#pragma once

#include "model/types.h"

namespace cc::log {
class PutEnvironment;
}

namespace cc::state {

// `update` must be validated, and its weekly freezes must have their UTC offsets.
void to_proto(const EnvironmentUpdate& update, log::PutEnvironment& out);
// Returns `environment` with the fields that `op` sets. Skips the freezes, because merging them depends on the time.
Environment merge_environment_update(const log::PutEnvironment& op, Environment environment);

}  // namespace cc::state
