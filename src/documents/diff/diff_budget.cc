#include "documents/diff/diff_budget.h"

#include <algorithm>

#include "documents/formats/format.h"

namespace cc {

bool DiffBudget::try_consume(ConfigFormat old_format, std::string_view before, ConfigFormat new_format,
                             std::string_view after) {
  const std::uint64_t text_size = before.size() + after.size();
  if (text_size > remaining_ || std::max(before.size(), after.size()) > max_per_document_) return false;
  const DocumentCost old_cost = measure_document(old_format, before), new_cost = measure_document(new_format, after);
  const std::uint64_t cost = old_cost.diff + new_cost.diff;
  const bool fits = cost <= remaining_ && std::max(old_cost.parse, new_cost.parse) <= max_per_document_;
  remaining_ -= fits ? cost : text_size;
  return fits;
}

}  // namespace cc
