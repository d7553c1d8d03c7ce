#include "documents/keys/environment_names.h"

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

constexpr std::array<std::string_view, 6> kFormsOfEnvironments{"prod production prd",     "staging stage stg stag",
                                                               "dev development develop", "test testing tst",
                                                               "preprod preproduction",   "sandbox sbx"};
// As switches, these select the real or the test system of another service.
constexpr std::string_view kWordsOfStages = "production prod sandbox staging testmode livemode";

bool is_expression(std::string_view value) {
  return value.find_first_of(" \n\"<>(") != std::string_view::npos;
}

bool is_same_environment_word(const std::string& one, const std::string& other) {
  return one == other || std::ranges::any_of(kFormsOfEnvironments, [&](std::string_view forms) {
           return is_word_in(one, forms) && is_word_in(other, forms);
         });
}

// The last part of the name that is the environment; empty if there is none.
std::string_view environment_in(std::string_view name, std::string_view environment) {
  const std::vector<std::string> words = words_of_key(name);
  const auto found = std::ranges::find_end(words, words_of_key(environment), is_same_environment_word);
  if (found.empty()) return {};
  std::size_t begin = 0, end = 0;
  for (auto word = words.begin(); word != found.end(); end += word++->size()) {
    while (words_of_key(name.substr(end, 1)).empty())
      ++end;
    if (word == found.begin()) begin = end;
  }
  return name.substr(begin, end - begin);
}

// The words of a text that name the environment, such as "orders-staging", in their order.
std::vector<std::string_view> names_with_environment(std::string_view text, std::string_view environment) {
  const auto is_of_name = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_';
  };
  std::vector<std::string_view> names;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view name(rest.begin(), std::ranges::find_if_not(rest, is_of_name));
    const bool is_device = name == "dev" && rest.starts_with("dev/");
    if (!name.empty() && !is_device && !environment_in(name, environment).empty()) names.push_back(name);
    rest.remove_prefix(std::max<std::size_t>(name.size(), 1));
  }
  return names;
}

// Whether a word of one line is a name, and not a word of a sentence: orders-test, "test" or env=test.
bool is_written_as_name(std::string_view word, std::string_view text) {
  const bool is_marked = word.data() != text.data() && std::string_view("\"'=").contains(*(word.data() - 1));
  return is_marked || word.find_first_of("-_") != std::string_view::npos;
}

}  // namespace

bool names_environment(std::string_view key, std::string_view value, std::string_view environment) {
  if (environment.empty()) return false;
  if (is_word_in(value, kSwitchValues)) {
    const std::vector<std::string> words = words_of_key(key.substr(key.rfind('.') + 1));
    return !words.empty() && (is_word_in(words.back(), kWordsOfStages) ||
                              (words.size() > 1 && is_word_in(words[words.size() - 2] + words.back(), kWordsOfStages)));
  }
  return !is_expression(value) && !value.starts_with("/dev/") && !environment_in(value, environment).empty();
}

std::string without_environments(std::string_view name, std::string_view from, std::string_view to) {
  // Of "prod" and "prod-eu", the longer one counts.
  const std::string_view found = std::ranges::max(environment_in(name, from), environment_in(name, to), {},
                                                  [](std::string_view each) { return each.size(); });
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

std::optional<std::string> with_names_of_target(std::string_view in_source, std::string_view in_target,
                                                std::string_view from, std::string_view to) {
  if (in_source == in_target || !is_expression(in_source)) return std::string(in_source);
  const std::vector<std::string_view> names = names_with_environment(in_source, from);
  if (names.empty()) return std::string(in_source);
  // How often each text has a name. One that both have equally often is meant as it is.
  std::map<std::string_view, std::pair<std::size_t, std::size_t>> counts;
  for (const std::string_view name : names)
    ++counts[name].first;
  for (const std::string_view name : names_with_environment(in_target, from))
    ++counts[name].second;
  std::map<std::string, std::set<std::string_view>> of_target;
  for (const std::string_view name : names_with_environment(in_target, to))
    if (!counts.contains(name) || counts[name].first == 0) of_target[without_environments(name, from, to)].insert(name);
  const bool is_one_line = in_source.find('\n') >= in_source.size() - 1;
  std::string text;
  const char* copied = in_source.data();
  for (const std::string_view name : names) {
    const auto [here, there] = counts[name];
    if (here <= there) continue;
    const auto others = of_target.find(without_environments(name, from, to));
    if (there == 0 && others != of_target.end() && others->second.size() == 1) {
      text.append(std::exchange(copied, name.data() + name.size()), name.begin()).append(*others->second.begin());
    } else if (!of_target.empty() || (there == 0 && is_one_line && is_written_as_name(name, in_source))) {
      return std::nullopt;
    }
  }
  return text.append(copied, in_source.data() + in_source.size());
}

}  // namespace cc
