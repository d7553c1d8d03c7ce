// "Did you mean": finds the word that was probably meant.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace cc::cli {

// The first of `known` that differs from `word` only by case, by two swapped letters, by being longer ("pub",
// "publish"; "publish", "config.publish"), by a few letters, or by being shorter ("production", "prod"), in this order.
// "" if there is none, or if `word` is known.
std::string near_miss(std::string_view word, const std::vector<std::string>& known);

// `; did you mean "publish"?` for the end of a message; "" if `meant` is empty.
std::string did_you_mean(std::string_view meant);

}  // namespace cc::cli
