// Finds the ends of tokens in the text of YAML and JSON, for all code that needs positions which no parser reports.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace cc {

// The position after the closing quotation mark of the string that begins at `pos`; npos if it is not closed.
inline std::size_t find_quoted_string_end(std::string_view content, std::size_t pos) noexcept {
  const char quote_char = content[pos];
  for (++pos; pos < content.size(); ++pos) {
    if (content[pos] == '\\' && quote_char == '"') {
      ++pos;
    } else if (content[pos] == quote_char) {
      if (quote_char == '"' || !content.substr(pos).starts_with("''")) return pos + 1;
      ++pos;
    }
  }
  return std::string_view::npos;
}

// Like find_quoted_string_end(), but returns content.size() if the string is not closed.
inline std::size_t skip_quoted(std::string_view content, std::size_t pos) noexcept {
  return std::min(find_quoted_string_end(content, pos), content.size());
}

inline bool is_quote_at(std::string_view content, std::size_t pos) noexcept {
  return pos < content.size() && (content[pos] == '"' || content[pos] == '\'');
}

// The position after the anchor and the tag of a YAML node, and after the comments among them.
inline std::size_t skip_anchor_and_tag(std::string_view content, std::size_t pos) noexcept {
  while (pos < content.size() && (content[pos] == '&' || content[pos] == '!' || content[pos] == '#')) {
    pos = std::min(content.find_first_of(content[pos] == '#' ? "\r\n" : " \t\r\n", pos), content.size());
    pos = std::min(content.find_first_not_of(" \t\r\n", pos), content.size());
  }
  return pos;
}

}  // namespace cc
