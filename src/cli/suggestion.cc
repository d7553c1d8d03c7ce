#include "cli/suggestion.h"

#include <algorithm>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/i18n.h"

namespace cc::cli {
namespace {

// Shorter words are near to too many others.
constexpr std::size_t kMinFuzzyMatchLength = 3;

bool has_swapped_letters(std::string_view word, std::string_view other) {
  if (word.size() != other.size()) return false;
  const auto pos = static_cast<std::size_t>(std::ranges::mismatch(word, other).in1 - word.begin());
  return pos + 1 < word.size() && word[pos] == other[pos + 1] && word[pos + 1] == other[pos] &&
         word.substr(pos + 2) == other.substr(pos + 2);
}

bool is_last_segment(std::string_view word, std::string_view other) {
  return other.size() > word.size() && other.ends_with(word) &&
         std::string_view("._-/:").contains(other[other.size() - word.size() - 1]);
}

std::size_t length_without_dashes(std::string_view word) {
  return word.size() - std::min(word.find_first_not_of('-'), word.size());
}

}  // namespace

std::string suggest_name(std::string_view word, const std::vector<std::string>& candidates) {
  if (std::ranges::find(candidates, word) != candidates.end()) return "";
  const auto find_first = [&](auto matches) {
    const auto found = std::ranges::find_if(candidates, matches);
    return found == candidates.end() ? std::string() : *found;
  };
  std::string match = find_first([&](std::string_view candidate) { return equals_ignore_case(word, candidate); });
  if (match.empty())
    match = find_first([&](std::string_view candidate) { return has_swapped_letters(word, candidate); });
  if (length_without_dashes(word) < kMinFuzzyMatchLength) return match;
  if (match.empty()) match = find_first([&](std::string_view candidate) { return candidate.starts_with(word); });
  if (match.empty()) match = find_first([&](std::string_view candidate) { return is_last_segment(word, candidate); });
  if (match.empty()) match = find_closest_match(word, {candidates.begin(), candidates.end()});
  if (!match.empty()) return match;
  return find_first([&](std::string_view candidate) {
    return length_without_dashes(candidate) >= kMinFuzzyMatchLength && word.starts_with(candidate);
  });
}

std::string format_suggestion(std::string_view suggestion) {
  return suggestion.empty() ? "" : tr("; did you mean \"{}\"?", escape_for_terminal(suggestion));
}

}  // namespace cc::cli
