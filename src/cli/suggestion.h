// "Did you mean": finds the word that was probably meant.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace cc::cli {

// Returns the name of each item, for example as candidates.
template <class Items, class GetName>
std::vector<std::string> collect_names(const Items& items, GetName get_name) {
  std::vector<std::string> names;
  names.reserve(items.size());
  for (const auto& item : items)
    names.emplace_back(std::invoke(get_name, item));
  return names;
}

// The first of `candidates` that differs from `word` only by case, by two swapped letters, by being longer ("pub",
// "publish"; "publish", "config.publish"), by a few letters, or by being shorter ("production", "prod"), in this order.
// "" if there is none, or if `word` is known.
std::string suggest_name(std::string_view word, const std::vector<std::string>& candidates);

// `; did you mean "publish"?` for the end of a message; "" if `suggestion` is empty.
std::string format_suggestion(std::string_view suggestion);

}  // namespace cc::cli
