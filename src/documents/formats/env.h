// Files of environment variables, in the syntax that Docker Compose and the dotenv libraries have in common:
//
//   export NAME=value # a comment
//   SINGLE='as it is, also on several lines'
//   DOUBLE="with \n, \r, \t, \", \\, \$ and \`; any other backslash stays"
//
// A value has no placeholders: `${NAME}` is text.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "model/types.h"

namespace cc {

// Positions are offsets in the content.
struct EnvVariable {
  std::string_view name;  // points into the content
  std::string value{};
  std::size_t begin_offset = 0;                // where `export` starts, or else the name
  std::size_t value_begin = 0, value_end = 0;  // with its quotes
};

// Returns the variables in file order, including duplicates.
// requires: `content` passes validate_syntax(), and has no byte order mark
std::vector<EnvVariable> parse_env_variables(std::string_view content);

// Returns the default format of a new config. This is format_from_extension(), except that an env file with another
// syntax, such as a shell script, is treated as text.
ConfigFormat detect_format(std::string_view name, std::string_view content);

// Valid names consist of ASCII letters, digits, `_`, `.` and `-`.
bool is_valid_env_name(std::string_view name);
// Returns `value` as a double-quoted literal.
std::string quote_env_value(std::string_view value);
// Returns the most portable literal for `value`. Prefers no quotes, then single quotes.
std::string format_env_value(std::string_view value);

}  // namespace cc
