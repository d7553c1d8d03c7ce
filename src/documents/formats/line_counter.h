// Finds the line numbers of increasing offsets in one pass over a text. A line ends with \n, \r\n or \r.
#pragma once

#include <cstddef>
#include <string_view>

namespace cc {

class LineCounter {
 public:
  explicit LineCounter(std::string_view text) : text_(text) {}

  // Returns the 1-based line number.
  // requires: `offset` is not less than in the previous call.
  std::size_t line_at(std::size_t offset) {
    for (; pos_ < offset && pos_ < text_.size(); ++pos_) {
      const bool ends = text_[pos_] == '\n' || (text_[pos_] == '\r' && !text_.substr(pos_ + 1).starts_with('\n'));
      if (ends) ++line_;
    }
    return line_;
  }

 private:
  std::string_view text_;
  std::size_t pos_ = 0, line_ = 1;
};

}  // namespace cc
