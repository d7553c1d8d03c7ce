#include "server/api/apollo/spellings.h"

#include <algorithm>
#include <cstddef>

#include "base/text/text.h"

namespace cc::api::apollo {
namespace {

constexpr char capital_of(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : c;
}

// Capitals come first in the order of keys.
void append_first_spelling(std::string& to, std::string_view text) {
  for (const char c : text)
    to += capital_of(c);
}

// Appends the first spelling of `text` that is greater than `after`. False if there is none.
// requires: `after` is not longer than `text`
bool append_next_spelling(std::string& to, std::string_view text, std::string_view after) {
  std::size_t same = 0;
  while (same < after.size() && lower(after[same]) == lower(text[same]))
    ++same;
  for (std::size_t kept = std::min(same + 1, text.size()); kept-- > 0;) {
    for (const char c : {capital_of(text[kept]), lower(text[kept])}) {
      if (std::string_view(&c, 1) <= after.substr(kept, 1)) continue;
      to.append(after.substr(0, kept)).push_back(c);
      append_first_spelling(to, text.substr(kept + 1));
      return true;
    }
  }
  return false;
}

}  // namespace

// Skips in turn to the next key and to the next spelling.
std::vector<std::string> spellings_in(const view::View& view, std::string_view folder, std::string_view text) {
  constexpr std::size_t kMaxSpellings = 8, kMaxSearches = 256;
  std::vector<std::string> found;
  std::string from;
  from.reserve(folder.size() + text.size());
  append_first_spelling(from.append(folder), text);
  for (std::size_t searches = 0; searches < kMaxSearches && found.size() < kMaxSpellings; ++searches) {
    const std::string_view key = view.first_key_from(from);
    if (!key.starts_with(folder)) break;
    const std::string_view begun = key.substr(folder.size(), text.size());
    if (equal_ignoring_case(begun, text)) found.emplace_back(begun);
    from.resize(folder.size());
    if (!append_next_spelling(from, text, begun)) break;
  }
  return found;
}

}  // namespace cc::api::apollo
