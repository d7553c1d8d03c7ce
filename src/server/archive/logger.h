// The logger of this directory.
#pragma once

#include "base/log.h"

namespace cc::archive {

inline const Logger kLog{"archive"};

}  // namespace cc::archive
