// How fast this node works, and whether that is much slower than the others: decision 0053.
#pragma once
#include "base/clock.h"
namespace cc::consensus {
// For one write to the log, and for one batch of commands.
struct WorkTimes {
  Mono::duration write{}, apply{};
  friend bool operator==(const WorkTimes&, const WorkTimes&) = default;
};
}  // namespace cc::consensus
