#include "documents/promote/environment_names.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "documents/keys/stages.h"
#include "documents/keys/value_kind.h"

namespace cc {
namespace {

// As switches, these select the real or the test system of another service.
constexpr std::string_view kStageWords = "production prod sandbox staging testmode livemode";

bool is_expression(std::string_view value) {
  return value.find_first_of(" \n\"<>(") != std::string_view::npos;
}

bool is_same_environment_word(const std::string& word, const std::string& other) {
  return word == other || (!find_stage(word).empty() && find_stage(word) == find_stage(other));
}

// The last part of the name that is the environment; empty if there is none.
std::string_view find_environment_word(std::string_view name, std::string_view environment) {
  const std::vector<std::string> words = split_key_words(name);
  const auto found = std::ranges::find_end(words, split_key_words(environment), is_same_environment_word);
  if (found.empty()) return {};
  std::size_t begin = 0, end = 0;
  for (auto word = words.begin(); word != found.end(); end += word++->size()) {
    while (split_key_words(name.substr(end, 1)).empty())
      ++end;
    if (word == found.begin()) begin = end;
  }
  return name.substr(begin, end - begin);
}

}  // namespace

bool refers_to_environment(std::string_view key, std::string_view value, std::string_view environment) {
  if (environment.empty()) return false;
  if (is_in_word_list(value, kBooleanWords)) {
    const std::vector<std::string> words = split_key_words(key.substr(key.rfind('.') + 1));
    return !words.empty() &&
           (is_in_word_list(words.back(), kStageWords) ||
            (words.size() > 1 && is_in_word_list(words[words.size() - 2] + words.back(), kStageWords)));
  }
  return !is_expression(value) && !value.starts_with("/dev/") && !find_environment_word(value, environment).empty();
}

std::string strip_environment_names(std::string_view name, std::string_view source_environment,
                                    std::string_view target_environment) {
  // Of "prod" and "prod-eu", the longer one counts.
  const std::string_view found =
      std::ranges::max(find_environment_word(name, source_environment), find_environment_word(name, target_environment),
                       {}, [](std::string_view match) { return match.size(); });
  if (found.empty()) return std::string(name);
  if (found.size() == name.size()) return "(environment)";
  std::string_view before(name.begin(), found.begin()), after = name.substr(before.size() + found.size());
  constexpr std::string_view kSeparators = "-_. ";
  if (!before.empty() && kSeparators.contains(before.back())) {
    before.remove_suffix(1);
  } else if (before.empty() && kSeparators.contains(after.front())) {
    after.remove_prefix(1);
  }
  return std::string(before).append(after);
}

}  // namespace cc
