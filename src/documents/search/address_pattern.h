// Address patterns: `*/shop/*/application.yaml`, `prod/*/*/redis*.json`. `*` matches any characters except '/'.
#pragma once

#include <string_view>

namespace cc {

// The time is at most proportional to the product of both lengths.
bool matches_address_pattern(std::string_view pattern, std::string_view address) noexcept;

// The common prefix of all addresses that match the pattern.
std::string_view literal_prefix(std::string_view pattern) noexcept;

}  // namespace cc
