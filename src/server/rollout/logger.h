// The logger of this directory.
#pragma once

#include "base/log.h"

namespace cc::rollout {

inline const Logger kLog{"node"};

}  // namespace cc::rollout
