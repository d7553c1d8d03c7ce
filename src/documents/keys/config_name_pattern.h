// Patterns of config keys: `*/shop/*/application.yaml`, `prod/*/*/redis*.json`. `*` matches any characters except '/'.
#pragma once

#include <string_view>

namespace cc {

// The time is at most proportional to the product of both lengths.
bool matches_pattern(std::string_view pattern, std::string_view key) noexcept;

// The common prefix of all keys that match the pattern.
std::string_view literal_beginning(std::string_view pattern) noexcept;

}  // namespace cc
