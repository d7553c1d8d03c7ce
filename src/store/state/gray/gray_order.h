// The order in which the rules of gray releases are tried.
#pragma once

#include <vector>

#include "model/gray.h"

namespace cc::state {

// For the gray releases of one config.
void sort_by_precedence(std::vector<GrayRelease>& releases);

}  // namespace cc::state
