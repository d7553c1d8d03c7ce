// Quotes text for POSIX shells.
#pragma once

#include <string>
#include <string_view>

#include "base/text/replace_all.h"

namespace cc {

// Returns one word that a shell reads as exactly `text`, which must have no NUL byte.
inline std::string shell_quote(std::string_view text) {
  return "'" + replace_all(text, "'", R"('\'')") + "'";
}

}  // namespace cc
