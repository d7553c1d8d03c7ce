#include "server/api/apollo/case_variants.h"

#include <algorithm>
#include <cstddef>

#include "base/text/text.h"

namespace cc::api::apollo {
namespace {

constexpr char ascii_upper(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : c;
}

// Uppercase letters sort first.
void append_first_spelling(std::string& out, std::string_view text) {
  for (const char c : text)
    out += ascii_upper(c);
}

// Appends the first spelling of `text` that is greater than `after`. False if there is none.
// requires: `after` is not longer than `text`
bool append_next_spelling(std::string& out, std::string_view text, std::string_view after) {
  std::size_t same = 0;
  while (same < after.size() && to_ascii_lower(after[same]) == to_ascii_lower(text[same]))
    ++same;
  for (std::size_t length = std::min(same + 1, text.size()); length-- > 0;) {
    for (const char c : {ascii_upper(text[length]), to_ascii_lower(text[length])}) {
      if (std::string_view(&c, 1) <= after.substr(length, 1)) continue;
      out.append(after.substr(0, length)).push_back(c);
      append_first_spelling(out, text.substr(length + 1));
      return true;
    }
  }
  return false;
}

}  // namespace

// Skips in turn to the next key and to the next spelling.
std::vector<std::string> find_case_variants(const view::ConfigView& view, std::string_view address_prefix,
                                            std::string_view text) {
  constexpr std::size_t kMaxSpellings = 8, kMaxSearches = 256;
  std::vector<std::string> found;
  std::string from;
  from.reserve(address_prefix.size() + text.size());
  append_first_spelling(from.append(address_prefix), text);
  for (std::size_t searches = 0; searches < kMaxSearches && found.size() < kMaxSpellings; ++searches) {
    const std::string_view address = view.lower_bound_address(from);
    if (!address.starts_with(address_prefix)) break;
    const std::string_view candidate = address.substr(address_prefix.size(), text.size());
    if (equals_ignore_case(candidate, text)) found.emplace_back(candidate);
    from.resize(address_prefix.size());
    if (!append_next_spelling(from, text, candidate)) break;
  }
  return found;
}

}  // namespace cc::api::apollo
