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
  std::string_view name;  // a part of the content
  std::string value{};
  std::size_t begin_offset = 0;                // of `export`, or else of the name
  std::size_t value_begin = 0, value_end = 0;  // with its quotes
};

// In their order; a name can be repeated. requires: `content` passes validate_syntax(), and has no byte order mark
std::vector<EnvVariable> parse_env_variables(std::string_view content);

// The default format of a new config: format_from_extension(), but text for a file of env that has another syntax, such
// as a script.
Format detect_format(std::string_view name, std::string_view content);

// Whether a file can have a variable with this name: letters and digits of ASCII, `_`, `.` and `-`.
bool is_valid_env_name(std::string_view name);
// A value in double quotes.
std::string quote_env_value(std::string_view value);
// A value as most readers understand it: without quotes if it can be, otherwise in single quotes if it can be.
std::string format_env_value(std::string_view value);

}  // namespace cc
