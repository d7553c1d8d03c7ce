// A change of an environment as a command.
#pragma once

#include "model/types.h"

namespace cc::log {
class PutEnvironment;
}

namespace cc::state {

// Requires: the change is checked, and its weekly freeze times have their offsets.
void to_proto(const EnvironmentUpdate& change, log::PutEnvironment& out);
// The environment with the command's values, except for its freeze times, which depend on the time.
Environment merge_environment_change(const log::PutEnvironment& op, Environment environment);

}  // namespace cc::state
