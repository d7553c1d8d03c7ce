// One checker per format, for format.cc only, and their error messages. The input is valid UTF-8 without its byte order
// mark. The result has the offset of the first error. For any input, no checker recurses deeper than kMaxNestingDepth
// or takes more than O(n log n) time.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "base/error.h"
#include "documents/formats/flattened_size.h"

namespace cc {

class YamlVisitor;

inline constexpr std::size_t kMaxNestingDepth = 100;

struct SyntaxError {
  std::size_t offset = 0;  // in bytes; content.size() means "at the end"
  LocalizedMessage message;
};
using SyntaxCheckResult = std::optional<SyntaxError>;

// For valid content, these functions set `flat_size`, which may exclude the bytes of values that are not repeated.
SyntaxCheckResult check_properties_syntax(std::string_view content, FlattenedSize& flat_size);
SyntaxCheckResult check_yaml_syntax(std::string_view content, FlattenedSize& flat_size, YamlVisitor* visitor = nullptr);
// Also allows trailing commas.
SyntaxCheckResult check_json_syntax(std::string_view content, FlattenedSize& flat_size, bool allow_comments = false);
SyntaxCheckResult check_toml_syntax(std::string_view content, FlattenedSize& flat_size);
SyntaxCheckResult check_env_syntax(std::string_view content, FlattenedSize& flat_size);
SyntaxCheckResult check_xml_syntax(std::string_view content);

// Counted from 1, columns in code points. A line ends with \n, \r\n or \r.
struct TextPosition {
  std::size_t line = 1, column = 1;
};
TextPosition offset_to_position(std::string_view content, std::size_t offset);

// All bytes of the character that begins at `offset`; empty at the end.
std::string_view character_at(std::string_view content, std::size_t offset);

// `duplicate key "port" (first on line 1)`
LocalizedMessage duplicate_key_error(std::string_view content, std::string_view key, std::size_t first_offset);

// "deeper than 100 levels of nesting"
LocalizedMessage nesting_too_deep_error();

// Offset of the first control character except tab, \n and \r; npos if there is none.
std::size_t find_control_character(std::string_view content);
LocalizedMessage control_character_error(char c);

}  // namespace cc
