// Shared by the `instances` and `change` commands.
#pragma once

#include <string>

#include "contract/cluster/instances.h"

namespace cc::cli {

// "8 running, 1 lost"; without the states that no instance has.
std::string format_state_counts(const InstanceStateCounts& state_counts);

}  // namespace cc::cli
