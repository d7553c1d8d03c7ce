// The values in a text without flat keys, found by their notation. In XML these are attributes and
// the texts of elements. In other texts they are lines such as `NAME=VALUE`, `name: value`, `name value;` and
// `directive NAME value`.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "model/types.h"

namespace cc {

// The name given to a line that has only a value.
inline constexpr std::string_view kValueOnlyLineKey = "(line)";

struct TextAssignment {
  std::string parent_path;      // the elements, blocks or section around it: "server.location /api."
  std::string name;             // scope + name is its key, which can occur several times
  std::string_view raw_value;   // the part of the text to replace, in a line with its quotes and comment
  std::string_view value;       // without quotes and comment
  std::string_view entry_text;  // the whole line, attribute or element, with the line end or whitespace before it
  // Like `parent_path`, but as a flat key that tells equal elements apart: "server[1].db[0].".
  std::string indexed_parent_path{};
};

// Returns the values in document order. The result points into `content`.
// requires: `content` passes validate_syntax()
std::vector<TextAssignment> extract_text_assignments(ConfigFormat format, std::string_view content);

// Returns the text that must replace `original.raw_value` to change it to `value`.
std::string format_replacement_value(ConfigFormat format, const TextAssignment& original, std::string_view value);

}  // namespace cc
