// Unicode (ICU): normalisation form C, which is one encoding for text that looks the same, lower case, and look-alikes.
#pragma once

#include <string>
#include <string_view>

namespace cc {

// Converts valid UTF-8 to NFC: a letter and its combining marks become one character where possible ("e" and U+0301
// become "é"). File systems and keyboards of macOS produce the separate form.
std::string to_nfc(std::string_view text);
bool is_nfc(std::string_view text);

// Converts each character alone, in every language the same way, as strings.ToLower() of Go does: "Größe" becomes
// "größe". Invalid UTF-8 is kept.
std::string to_unicode_lower(std::string_view text);

// Whether people can take one name for the other: they differ only in case, in invisible characters, or in characters
// that Unicode lists as confusable (UTS #39), such as the Latin and the Cyrillic "a". Two ASCII names are compared only
// without case, since "wang1" and "wangl" are usually two people. The result depends on the version of ICU.
bool are_confusable(std::string_view a, std::string_view b);

}  // namespace cc
