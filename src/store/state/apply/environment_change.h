// A change of an environment as a command.
#pragma once

#include "model/types.h"

namespace cc::log {
class PutEnvironment;
}

namespace cc::state {

// Requires: the change is checked, and its weekly freeze times have their offsets.
void put(const EnvironmentChange& change, log::PutEnvironment& into);
// The environment with the command's values, except for its freeze times, which depend on the time.
Environment changed_by(const log::PutEnvironment& what, Environment after);

}  // namespace cc::state
