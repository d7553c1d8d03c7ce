// Columns of the table access_key.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/text/text.h"

namespace cc::state {

// The items of the column `applications` or `addresses`.
inline std::vector<std::string> items_of_key_column(std::string_view lines) {
  std::vector<std::string> items;
  if (lines.empty()) return items;
  for (const std::string_view item : split(lines, '\n'))
    items.emplace_back(item);
  return items;
}

}  // namespace cc::state
