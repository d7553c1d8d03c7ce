// Searches a text for any of several bytes. std::string_view::find_first_of() calls memchr() for each byte of the text.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

namespace cc {

class CharSet {
 public:
  constexpr explicit CharSet(std::string_view members) {
    for (const char c : members)
      is_member_[static_cast<unsigned char>(c)] = true;
  }

  constexpr bool contains(char c) const { return is_member_[static_cast<unsigned char>(c)]; }
  // Returns the offset of the first member at or after `start`, or the size of the text if there is none.
  constexpr std::size_t find_in(std::string_view text, std::size_t start = 0) const {
    while (start < text.size() && !contains(text[start]))
      ++start;
    return start;
  }
  // Returns the offset of the first other byte at or after `start`, or the size of the text if there is none.
  constexpr std::size_t skip_in(std::string_view text, std::size_t start = 0) const {
    while (start < text.size() && contains(text[start]))
      ++start;
    return start;
  }
  constexpr bool occurs_in(std::string_view text) const { return find_in(text) != text.size(); }
  constexpr bool has_all_of(std::string_view text) const { return skip_in(text) == text.size(); }

  // Returns true if `test` is true for one of the nonempty parts between the members.
  template <class Test>
  constexpr bool any_part_of(std::string_view text, const Test& test) const {
    for (std::size_t begin = 0, end = 0; (begin = skip_in(text, end)) != text.size();) {
      end = find_in(text, begin);
      if (test(text.substr(begin, end - begin))) return true;
    }
    return false;
  }

 private:
  std::array<bool, 256> is_member_{};
};

}  // namespace cc
