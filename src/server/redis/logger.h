// The logger of this directory.
#pragma once

#include "base/log.h"

namespace cc::redis {

inline const Logger kLog{"edge"};

}  // namespace cc::redis
