// How YAML parsers read scalars with the tags !!int, !!float, !!bool and !!null, and which keys they consider equal.
#pragma once

#include <string>
#include <string_view>

#include "documents/lint/reader.h"

namespace cc::lint {

// Returns a value of Reading::reads. `tag`: "int".
std::string read_tagged(const Reader& reader, std::string_view tag, std::string_view text);

// Like read_plain(), with one spelling of `true`, `infinity` and similar values.
std::string read_key(const Reader& reader, std::string_view text);
// Fast.
bool is_true_or_false(std::string_view text) noexcept;
// Whether a parser considers two plain keys with different texts equal.
bool is_one_key(const Reader& reader, std::string_view one, std::string_view other);

}  // namespace cc::lint
