// Finds the tokens of a valid JSON text.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

#include <boost/json/parse.hpp>

#include "documents/formats/text_scan.h"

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
  if (c == '"') return end_of_quoted(content, at);
  return std::min(content.find_first_of(" \t\r\n,]}", at), content.size());
}

// The text of a string token.
inline std::string text_of_json(std::string_view quoted) {
  if (!quoted.contains('\\')) return std::string(quoted.substr(1, quoted.size() - 2));
  boost::system::error_code none;
  const boost::json::value text = boost::json::parse(quoted, none);
  return text.is_string() ? std::string(text.get_string()) : std::string();
}

}  // namespace cc
