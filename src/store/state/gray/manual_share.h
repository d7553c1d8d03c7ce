// The limit of the gray releases that users start where changes need steps.
#pragma once

#include <cstdint>

#include "model/gray.h"

namespace cc::state {

// In slots, for all such gray releases of a config. The state checks percentages; the service checks the instances that
// labels, addresses and names select.
inline constexpr std::uint32_t kMaxManualShare = kGraySlotCount / 2;

}  // namespace cc::state
