// A part of a list: `limit` items after the opaque `cursor` ("" is the start); `next_cursor` is "" on the last page.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace cc {

struct PageRequest {
  static constexpr std::size_t kMaxLimit = 1000;
  std::size_t limit = 100;  // 1 … kMaxLimit
  std::string cursor;
};

template <class T>
struct Page {
  std::vector<T> items;
  std::string next_cursor;
  std::size_t unscanned_count = 0;  // only if a search has ended its page early: the items that it has yet to look at
  bool secrets_skipped = false;     // only on the last page of a search: it has not looked into the secret contents
};

}  // namespace cc
