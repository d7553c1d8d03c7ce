// Cursor-based pagination.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace cc {

struct PageRequest {
  static constexpr std::size_t kMaxLimit = 1000;
  std::size_t limit = 100;  // The maximum number of items, from 1 to kMaxLimit.
  std::string cursor;       // The previous page's opaque `next_cursor`, or empty for the first page.
};

template <class T>
struct Page {
  std::vector<T> items;
  std::string next_cursor;          // Empty on the last page.
  std::size_t unscanned_count = 0;  // If a search ended this page early, the number of items left to scan.
  bool secrets_skipped = false;     // Set on a search's last page if secret contents were not searched.
};

}  // namespace cc
