#include "documents/search/address_pattern.h"

#include <algorithm>

namespace cc {

bool matches_address_pattern(std::string_view pattern, std::string_view address) noexcept {
  constexpr std::size_t kNone = std::string_view::npos;
  std::size_t p = 0, k = 0;
  std::size_t star = kNone, taken = 0;  // position after the last `*`, and the end of the text that it matches
  while (k < address.size()) {
    if (p < pattern.size() && pattern[p] == '*') {
      star = ++p;
      taken = k;
    } else if (p < pattern.size() && pattern[p] == address[k]) {
      ++p;
      ++k;
    } else if (star != kNone && address[taken] != '/') {
      p = star;
      k = ++taken;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', p) == kNone;
}

std::string_view literal_prefix(std::string_view pattern) noexcept {
  return pattern.substr(0, pattern.find('*'));
}

}  // namespace cc
