// Writes a text as a string literal.
#pragma once

#include <string>
#include <string_view>

namespace cc {

// Returns `text` in double quotes, in a form that parsers of JSON, YAML and TOML all read as that text.
std::string quote_string(std::string_view text);

}  // namespace cc
