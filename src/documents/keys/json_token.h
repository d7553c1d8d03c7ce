// Finds the tokens of a valid JSON text.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace cc {

// The position of the next key, value or bracket at or after `at`; the end of the text if there is none.
inline std::size_t find_json_token(std::string_view content, std::size_t at) {
  return std::min(content.find_first_not_of(" \t\r\n,:", at), content.size());
}

// The position after the token that begins at `at`.
inline std::size_t end_of_json_token(std::string_view content, std::size_t at) {
  if (at >= content.size()) return content.size();
  const char c = content[at];
  if (c == '{' || c == '[' || c == '}' || c == ']') return at + 1;
  if (c != '"') return std::min(content.find_first_of(" \t\r\n,]}", at), content.size());
  for (++at; at < content.size() && content[at] != '"';)
    at += content[at] == '\\' ? 2 : 1;
  return std::min(at + 1, content.size());
}

}  // namespace cc
