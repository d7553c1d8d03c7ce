// Escapes in double-quoted YAML that parsers treat differently.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace cc {

inline constexpr std::size_t kEscapedSurrogatePairLength = 12;  // bytes of both escapes

// Returns the character of the pair of escapes, such as \ud83d\ude00, at the start of `text`; nullopt if there is none.
std::optional<char32_t> decode_surrogate_pair(std::string_view text);

}  // namespace cc
