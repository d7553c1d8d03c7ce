#pragma once

#include <string>
#include <string_view>

namespace cc {

// Makes untrusted text safe for a message: escapes it, truncates it to 80 bytes, and wraps it in double quotes.
std::string quote_for_message(std::string_view text);

}  // namespace cc
