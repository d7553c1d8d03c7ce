// Quotes untrusted text in messages.
#pragma once

#include <string>
#include <string_view>

namespace cc {

// escape_unprintable() in quotation marks, cut after 80 bytes.
std::string quote_for_message(std::string_view text);

}  // namespace cc
