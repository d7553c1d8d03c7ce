#pragma once

#include <string>
#include <string_view>

#include "base/text/text.h"

namespace cc {

inline std::string to_ascii_lower(std::string_view text) {
  std::string out(text);
  for (char& c : out)
    c = to_ascii_lower(c);
  return out;
}

}  // namespace cc
