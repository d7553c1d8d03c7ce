// Parsing header values without Beast and without allocations.
#pragma once

#include <string_view>

namespace cc::http {

// A character of RFC 9110's `token`.
bool is_token_character(char c) noexcept;

std::string_view trim_whitespace(std::string_view text) noexcept;  // SP and HTAB only

// Removes the first element of a comma-separated list from `list`. Commas in quotes do not separate.
std::string_view pop_list_element(std::string_view& list) noexcept;

}  // namespace cc::http
