// Whether a component is ready.
#pragma once

#include <sys/types.h>

#include "operations/playground/component.h"

namespace cc::playground {

// Checks once. Blocks for at most half a second. `process`: the process that must have reported that it is ready.
bool is_ready(const Readiness& readiness, pid_t process);

}  // namespace cc::playground
