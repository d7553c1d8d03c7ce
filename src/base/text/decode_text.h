// Turns the bytes of a file into text, on top of ICU.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace cc {

// Returns `bytes` as UTF-8. A byte order mark decides their encoding, and otherwise `encoding` does, such as "GBK".
// Nothing is guessed: without either, and with the mark of UTF-8, they are returned unchecked. Fails with
// invalid_argument if the encoding is not known, if the bytes are not valid in it, or if it would garble UTF-8.
Result<std::string> decode_text(std::string bytes, std::string_view encoding = {});

}  // namespace cc
