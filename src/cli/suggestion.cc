#include "cli/suggestion.h"

#include <algorithm>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

// Shorter words are near to too many others.
constexpr std::size_t kShortestNearMiss = 3;

bool has_swapped_letters(std::string_view word, std::string_view other) {
  if (word.size() != other.size()) return false;
  const auto at = static_cast<std::size_t>(std::ranges::mismatch(word, other).in1 - word.begin());
  return at + 1 < word.size() && word[at] == other[at + 1] && word[at + 1] == other[at] &&
         word.substr(at + 2) == other.substr(at + 2);
}

bool is_last_part(std::string_view word, std::string_view other) {
  return other.size() > word.size() && other.ends_with(word) &&
         std::string_view("._-/:").contains(other[other.size() - word.size() - 1]);
}

std::size_t letters_in(std::string_view word) {
  return word.size() - std::min(word.find_first_not_of('-'), word.size());
}

}  // namespace

std::string near_miss(std::string_view word, const std::vector<std::string>& known) {
  if (std::ranges::find(known, word) != known.end()) return "";
  const auto first = [&](auto is_near) {
    const auto found = std::ranges::find_if(known, is_near);
    return found == known.end() ? std::string() : *found;
  };
  std::string near = first([&](std::string_view each) { return equal_ignoring_case(word, each); });
  if (near.empty()) near = first([&](std::string_view each) { return has_swapped_letters(word, each); });
  if (letters_in(word) < kShortestNearMiss) return near;
  if (near.empty()) near = first([&](std::string_view each) { return each.starts_with(word); });
  if (near.empty()) near = first([&](std::string_view each) { return is_last_part(word, each); });
  if (near.empty()) near = closest_match(word, {known.begin(), known.end()});
  if (!near.empty()) return near;
  return first([&](std::string_view each) { return letters_in(each) >= kShortestNearMiss && word.starts_with(each); });
}

std::string did_you_mean(std::string_view meant) {
  return meant.empty() ? "" : translated("; did you mean \"{}\"?", visible(meant));
}

}  // namespace cc::cli
