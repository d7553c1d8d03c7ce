// Finds the ends of tokens in the text of YAML and JSON, for all code that needs positions which no parser reports.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace cc {

// The position after the closing quotation mark of the string that begins at `at`; npos if it is not closed.
inline std::size_t find_end_of_quoted(std::string_view content, std::size_t at) noexcept {
  const char mark = content[at];
  for (++at; at < content.size(); ++at) {
    if (content[at] == '\\' && mark == '"') {
      ++at;
    } else if (content[at] == mark) {
      if (mark == '"' || !content.substr(at).starts_with("''")) return at + 1;
      ++at;
    }
  }
  return std::string_view::npos;
}

// The same, but the end of the content if it is not closed.
inline std::size_t end_of_quoted(std::string_view content, std::size_t at) noexcept {
  return std::min(find_end_of_quoted(content, at), content.size());
}

inline bool begins_quoted(std::string_view content, std::size_t at) noexcept {
  return at < content.size() && (content[at] == '"' || content[at] == '\'');
}

// The position after the anchor and the tag of a YAML node, and after the comments among them.
inline std::size_t skip_properties(std::string_view content, std::size_t at) noexcept {
  while (at < content.size() && (content[at] == '&' || content[at] == '!' || content[at] == '#')) {
    at = std::min(content.find_first_of(content[at] == '#' ? "\r\n" : " \t\r\n", at), content.size());
    at = std::min(content.find_first_not_of(" \t\r\n", at), content.size());
  }
  return at;
}

}  // namespace cc
