// How YAML parsers read scalars with the tags !!int, !!float, !!bool and !!null, and which keys they consider equal.
#pragma once

#include <string>
#include <string_view>

#include "documents/lint/parser.h"

namespace cc::lint {

// Returns an ParserInterpretation::value. `tag` is a short name such as "int".
std::string interpret_tagged_scalar(const ParserSpec& parser, std::string_view tag, std::string_view text);

// Like interpret_plain_scalar(), with one spelling of `true`, `infinity` and similar values.
std::string interpret_key(const ParserSpec& parser, std::string_view text);
bool is_boolean_literal(std::string_view text) noexcept;
// Whether a parser considers two plain keys with different texts equal.
bool are_equivalent_keys(const ParserSpec& parser, std::string_view a, std::string_view b);

}  // namespace cc::lint
