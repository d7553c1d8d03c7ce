// Limits the work of a summary that compares the keys of many documents.
#pragma once

#include <cstdint>
#include <limits>
#include <string_view>

#include "model/types.h"

namespace cc {

// Counts both text and flat keys, because 230 bytes of YAML can have 100,000 keys. Amounts are in the unit of
// estimate_parse_cost(). Not thread-safe.
class DiffBudget {
 public:
  explicit DiffBudget(std::uint64_t total, std::uint64_t max_per_document = std::numeric_limits<std::uint64_t>::max())
      : remaining_(total), max_per_document_(max_per_document) {}

  // Returns true, and charges for it, if the two documents may be compared. A pair that is refused leaves the budget to
  // the others, except for what it has cost to count its keys.
  bool try_consume(ConfigFormat old_format, std::string_view before, ConfigFormat new_format, std::string_view after);

 private:
  std::uint64_t remaining_, max_per_document_;
};

}  // namespace cc
