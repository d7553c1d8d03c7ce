// Common text of rendered files.
#pragma once

#include <string>
#include <string_view>

namespace cc::deploy {

// The comment at the beginning of a file: which program wrote it, and where to put custom settings (a sentence).
std::string generated_file_header(std::string_view customization_hint);

// Puts a backslash before each of the `special_characters` in the text.
std::string escape_with_backslash(std::string_view text, std::string_view special_characters);

}  // namespace cc::deploy
