// Writes flat keys as a file for java.util.Properties, in UTF-8.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "documents/keys/flat_keys.h"

namespace cc {

std::string format_properties(const FlatKeyValues& keys);
// One readable line: it only escapes characters that would be read differently, so `url=http://host` is unchanged.
std::string format_property_line(std::string_view key, std::string_view value);

constexpr bool is_property_line_end(char c) noexcept {
  return c == '\n' || c == '\r';
}
// The end of the line that begins at `pos`, including lines continued with a backslash, without the line break.
std::size_t find_property_end(std::string_view content, std::size_t pos) noexcept;
// The position of the value in the line of a property.
std::size_t find_property_value_start(std::string_view line) noexcept;

}  // namespace cc
