// Writes flat keys as a file for java.util.Properties, in UTF-8.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "documents/keys/flat_keys.h"

namespace cc {

std::string properties_text(const FlatKeys& keys);
// One readable line: it only escapes characters that would be read differently, so `url=http://host` is unchanged.
std::string property_line(std::string_view key, std::string_view value);

constexpr bool ends_property_line(char c) noexcept {
  return c == '\n' || c == '\r';
}
// The end of the line that begins at `at`, including lines continued with a backslash, without the line break.
std::size_t end_of_property(std::string_view content, std::size_t at) noexcept;
// The position of the value in the line of a property.
std::size_t begin_of_property_value(std::string_view line) noexcept;

}  // namespace cc
