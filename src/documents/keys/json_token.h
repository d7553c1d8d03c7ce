// Finds the tokens of a valid JSON text.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

#include <boost/json/parse.hpp>

#include "documents/formats/text_scan.h"

namespace cc {

// The position of the next key, value or bracket at or after `pos`; the end of the text if there is none.
inline std::size_t find_next_json_token(std::string_view content, std::size_t pos) {
  return std::min(content.find_first_not_of(" \t\r\n,:", pos), content.size());
}

// The position after the token that begins at `pos`.
inline std::size_t skip_json_token(std::string_view content, std::size_t pos) {
  if (pos >= content.size()) return content.size();
  const char c = content[pos];
  if (c == '{' || c == '[' || c == '}' || c == ']') return pos + 1;
  if (c == '"') return skip_quoted(content, pos);
  return std::min(content.find_first_of(" \t\r\n,]}", pos), content.size());
}

// The text of a string token.
inline std::string unquote_json_string(std::string_view quoted) {
  if (!quoted.contains('\\')) return std::string(quoted.substr(1, quoted.size() - 2));
  boost::system::error_code ignored;
  const boost::json::value text = boost::json::parse(quoted, ignored);
  return text.is_string() ? std::string(text.get_string()) : std::string();
}

}  // namespace cc
