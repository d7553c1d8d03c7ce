#pragma once

#include <string>
#include <string_view>

namespace cc {

// Replaces matches from left to right, without rescanning inserted text. An empty `pattern` matches nothing.
inline std::string replace_all(std::string_view text, std::string_view pattern, std::string_view replacement) {
  std::string out;
  for (auto pos = text.find(pattern); !pattern.empty() && pos != std::string_view::npos; pos = text.find(pattern)) {
    out.append(text.substr(0, pos)).append(replacement);
    text.remove_prefix(pos + pattern.size());
  }
  return out.append(text);
}

}  // namespace cc
