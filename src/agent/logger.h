#pragma once

#include "base/log.h"

namespace cc::agent {

inline const Logger log{"agent"};

}  // namespace cc::agent
