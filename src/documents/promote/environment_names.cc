#include "documents/promote/environment_names.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "documents/keys/value_kind.h"

namespace cc {
namespace {

constexpr std::array<std::string_view, 6> kEnvironmentSynonyms{"prod production prd",     "staging stage stg stag",
                                                               "dev development develop", "test testing tst",
                                                               "preprod preproduction",   "sandbox sbx"};
// As switches, these select the real or the test system of another service.
constexpr std::string_view kStageWords = "production prod sandbox staging testmode livemode";

bool is_expression(std::string_view value) {
  return value.find_first_of(" \n\"<>(") != std::string_view::npos;
}

bool is_same_environment_word(const std::string& word, const std::string& other) {
  return word == other || std::ranges::any_of(kEnvironmentSynonyms, [&](std::string_view forms) {
           return is_in_word_list(word, forms) && is_in_word_list(other, forms);
         });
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

// The words of a text that name the environment, such as "orders-staging", in their order.
std::vector<std::string_view> find_environment_names(std::string_view text, std::string_view environment) {
  const auto is_name_char = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_';
  };
  std::vector<std::string_view> names;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view name(rest.begin(), std::ranges::find_if_not(rest, is_name_char));
    const bool is_device = name == "dev" && rest.starts_with("dev/");
    if (!name.empty() && !is_device && !find_environment_word(name, environment).empty()) names.push_back(name);
    rest.remove_prefix(std::max<std::size_t>(name.size(), 1));
  }
  return names;
}

// Whether a word of one line is a name, and not a word of a sentence: orders-test, "test" or env=test.
bool looks_like_identifier(std::string_view word, std::string_view text) {
  const bool is_marked = word.data() != text.data() && std::string_view("\"'=").contains(*(word.data() - 1));
  return is_marked || word.find_first_of("-_") != std::string_view::npos;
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

std::optional<std::string> translate_environment_names(std::string_view source_value, std::string_view target_value,
                                                       std::string_view source_environment,
                                                       std::string_view target_environment) {
  if (source_value == target_value || !is_expression(source_value)) return std::string(source_value);
  const std::vector<std::string_view> names = find_environment_names(source_value, source_environment);
  if (names.empty()) return std::string(source_value);
  // How often each text has a name. One that both have equally often is meant as it is.
  std::map<std::string_view, std::pair<std::size_t, std::size_t>> counts;
  for (const std::string_view name : names)
    ++counts[name].first;
  for (const std::string_view name : find_environment_names(target_value, source_environment))
    ++counts[name].second;
  std::map<std::string, std::set<std::string_view>> target_names;
  for (const std::string_view name : find_environment_names(target_value, target_environment))
    if (!counts.contains(name) || counts[name].first == 0)
      target_names[strip_environment_names(name, source_environment, target_environment)].insert(name);
  const bool is_one_line = source_value.find('\n') >= source_value.size() - 1;
  std::string text;
  const char* copied = source_value.data();
  for (const std::string_view name : names) {
    const auto [source_count, target_count] = counts[name];
    if (source_count <= target_count) continue;
    const auto others = target_names.find(strip_environment_names(name, source_environment, target_environment));
    if (target_count == 0 && others != target_names.end() && others->second.size() == 1) {
      text.append(std::exchange(copied, name.data() + name.size()), name.begin()).append(*others->second.begin());
    } else if (!target_names.empty() ||
               (target_count == 0 && is_one_line && looks_like_identifier(name, source_value))) {
      return std::nullopt;
    }
  }
  return text.append(copied, source_value.data() + source_value.size());
}

}  // namespace cc
