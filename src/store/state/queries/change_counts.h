// Counts changes for the metrics.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "model/types.h"

namespace cc::state {

struct ChangeCounts {
  // By environment and the name of a ChangeState.
  using Counts = std::map<std::pair<std::string, std::string>, std::uint64_t>;

  Counts active{};
  Counts ended{};         // A change that has releases counts as published, even if it was rolled back since.
  Revision revision = 0;  // `ended` is complete up to here.
};

}  // namespace cc::state
