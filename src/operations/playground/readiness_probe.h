// Whether a component is ready.
#pragma once

#include <sys/types.h>

#include "operations/playground/component.h"

namespace cc::playground {

// Checks once. Blocks for at most half a second. `pid`: the process that must have reported that it is ready.
bool is_ready(const ReadinessProbe& probe, pid_t pid);

}  // namespace cc::playground
