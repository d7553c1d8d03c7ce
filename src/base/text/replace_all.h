#pragma once

#include <string>
#include <string_view>

namespace cc {

// From left to right; a replacement is not searched again. An empty `old` matches nothing.
inline std::string replace_all(std::string_view text, std::string_view old, std::string_view replacement) {
  std::string out;
  for (auto at = text.find(old); !old.empty() && at != std::string_view::npos; at = text.find(old)) {
    out.append(text.substr(0, at)).append(replacement);
    text.remove_prefix(at + old.size());
  }
  return out.append(text);
}

}  // namespace cc
