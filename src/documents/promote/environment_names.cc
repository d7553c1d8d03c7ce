#include "documents/promote/environment_names.h"

#include <algorithm>
#include <cstddef>

#include "base/text/text.h"
#include "documents/formats/char_set.h"
#include "documents/keys/stages.h"
#include "documents/keys/value_kind.h"
#include "documents/keys/word_list.h"

namespace cc {
namespace {

// As switches, these select the real or the test system of another service.
constexpr WordList kStageWords("production prod sandbox staging testmode livemode");
constexpr WordList kSwitchValues(kBooleanWords);

bool is_expression(std::string_view value) {
  static constexpr CharSet kSigns(" \n\"<>(");
  return kSigns.occurs_in(value);
}

bool is_same_environment_word(std::string_view word, std::string_view other) {
  if (equals_ignore_case(word, other)) return true;
  const std::string_view stage = find_stage(word);
  return !stage.empty() && stage == find_stage(other);
}

// The last part of the name that is the environment; empty if there is none.
std::string_view find_environment_word(std::string_view name, std::string_view environment) {
  const std::string_view expected_last = take_last_word(environment);
  for (std::string_view last; !expected_last.empty() && !(last = take_last_word(name)).empty();) {
    std::string_view first = last, expected = expected_last;
    for (std::string_view before = name, rest = environment; is_same_environment_word(first, expected);) {
      expected = take_last_word(rest);
      if (expected.empty()) return {first.begin(), last.end()};
      first = take_last_word(before);
    }
  }
  return {};
}

}  // namespace

bool refers_to_environment(std::string_view key, std::string_view value, std::string_view environment) {
  if (environment.empty()) return false;
  if (kSwitchValues.contains(value)) {
    std::string_view name = key.substr(key.rfind('.') + 1);
    const std::string_view last = take_last_word(name), before = take_last_word(name);
    return kStageWords.contains(last) || kStageWords.contains(std::string(before).append(last));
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
