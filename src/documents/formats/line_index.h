// Finds the line numbers of offsets in a text.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <vector>

namespace cc {

class LineIndex {
 public:
  // A line ends with \n. A single \r does not end one, as in diff and grep.
  explicit LineIndex(std::string_view text) {
    for (std::size_t pos = 0; pos < text.size(); ++pos) {
      if (text[pos] == '\n') starts_.push_back(pos + 1);
    }
  }

  // Returns the 1-based line number.
  std::size_t line_at(std::size_t offset) const {
    return static_cast<std::size_t>(std::ranges::upper_bound(starts_, offset) - starts_.begin());
  }

 private:
  std::vector<std::size_t> starts_{0};
};

}  // namespace cc
