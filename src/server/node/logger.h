// The loggers of this directory.
#pragma once

#include "base/log.h"

namespace cc::node {

inline const Logger kLog{"node"};
inline const Logger kBackupLog{"backup"};

}  // namespace cc::node
