// Unicode normalization, lowercasing and detection of look-alike names, on top of ICU.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cc {

// Converts valid UTF-8 to Normalization Form C, which composes a letter and its combining marks where possible ("e" and
// U+0301 become "é"). File systems and keyboards on macOS produce the decomposed form.
std::string to_nfc(std::string_view text);
bool is_nfc(std::string_view text);

// Lowercases each code point regardless of context and locale, like Go's strings.ToLower(): "Größe" becomes "größe".
// Invalid UTF-8 is passed through.
std::string to_unicode_lower(std::string_view text);

// Returns true if a person could mistake one name for the other: they differ only in case, invisible characters, or
// confusable characters (UTS #39) such as the Latin and Cyrillic "a". Two ASCII names are just compared
// case-insensitively, since "wang1" and "wangl" are usually different people. The result depends on the ICU version.
bool are_confusable(std::string_view a, std::string_view b);

// Returns the first character outside ASCII that looks like a space or like nothing, such as a no-break space.
std::optional<std::uint32_t> find_invisible_character(std::string_view text);

}  // namespace cc
