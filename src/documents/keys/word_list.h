// A constant list of words that is asked about every key of a config.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <stdexcept>
#include <string_view>

#include "base/text/text.h"

namespace cc {

// The words are chained by their last letter, so a lookup compares only a few of them.
class WordList {
 public:
  // Does not compile if there are more than 64 words.
  consteval explicit WordList(std::string_view space_separated_words) {
    for (std::string_view rest = space_separated_words; !rest.empty();) {
      const std::string_view word = rest.substr(0, rest.find(' '));
      rest.remove_prefix(std::min(word.size() + 1, rest.size()));
      if (count_ == words_.size()) throw std::length_error("too many words");
      words_[count_] = word;
      next_[count_] = first_[bucket_of(word)];
      first_[bucket_of(word)] = ++count_;
    }
  }

  constexpr std::span<const std::string_view> words() const { return {words_.data(), count_}; }
  // Both ignore case.
  constexpr bool contains(std::string_view text) const {
    return any_candidate(text, [&](std::string_view word) { return equals_ignore_case(word, text); });
  }
  constexpr bool has_suffix_of(std::string_view text) const {
    return any_candidate(text, [&](std::string_view word) {
      return word.size() <= text.size() && equals_ignore_case(word, text.substr(text.size() - word.size()));
    });
  }

 private:
  static constexpr std::size_t kBuckets = 32, kMaxWords = 64;

  static constexpr std::size_t bucket_of(std::string_view word) {
    return static_cast<unsigned char>(word.back()) % kBuckets;  // the same for both cases of a letter
  }

  template <class Test>
  constexpr bool any_candidate(std::string_view text, const Test& test) const {
    for (std::size_t at = text.empty() ? 0 : first_[bucket_of(text)]; at != 0; at = next_[at - 1])
      if (test(words_[at - 1])) return true;
    return false;
  }

  std::array<std::string_view, kMaxWords> words_{};
  // Positions in `words_` count from 1 here, and 0 ends a chain.
  std::array<std::uint8_t, kBuckets> first_{};
  std::array<std::uint8_t, kMaxWords> next_{};
  std::uint8_t count_ = 0;
};

}  // namespace cc
