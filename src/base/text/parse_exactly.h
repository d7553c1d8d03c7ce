#pragma once

#include <charconv>
#include <optional>
#include <string_view>

namespace cc {

// Returns the number if std::from_chars() reads all of `text`, and it is in range. `options`: such as the base.
template <class Number>
std::optional<Number> parse_exactly(std::string_view text, auto... options) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, options...);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

}  // namespace cc
