// Parsing header values without Beast and without allocations.
#pragma once

#include <string_view>

namespace cc::http {

// Returns true if `c` may appear in an RFC 9110 `token`.
bool is_token_character(char c) noexcept;

std::string_view trim_whitespace(std::string_view text) noexcept;  // Trims only spaces and tabs.

// Removes the first element from a comma-separated `list` and returns it trimmed. Quoted commas do not separate.
std::string_view pop_list_element(std::string_view& list) noexcept;

}  // namespace cc::http
