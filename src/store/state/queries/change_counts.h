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

  Counts active{};  // Also has "baking", or "failing" for a change that has failed while baking and is still published.
  Counts ended{};   // A change that has rolled itself back counts as both published and rolled_back.
  Revision revision = 0;  // `ended` is complete up to here.
};

}  // namespace cc::state
