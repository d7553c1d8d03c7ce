// The logger of this directory.
#pragma once

#include "base/log.h"

namespace cc::consensus {

inline const Logger kLog{"consensus"};

}  // namespace cc::consensus
