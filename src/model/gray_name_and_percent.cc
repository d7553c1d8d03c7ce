// Names and percentages of gray releases.
#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "model/errors.h"
#include "model/gray.h"

namespace cc {

std::string format_slot_percent(std::uint32_t slots) {
  std::string text = fmt::format("{}.{:02}", slots / 100, slots % 100);
  while (text.ends_with('0'))
    text.pop_back();
  if (text.ends_with('.')) text.pop_back();
  return text;
}

Result<std::uint32_t> percent_to_slots(double percent) {
  const double slots = std::round(percent * 100);
  if (!(slots >= 1 && slots <= kGraySlotCount) || std::abs(percent * 100 - slots) > 1e-6)
    return fail(errors::InvalidGrayPercent{});
  return static_cast<std::uint32_t>(slots);
}

Result<> validate_gray_name(std::string_view name) {
  constexpr std::size_t kMaxLength = 64;
  const bool plain = std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
           c == '-';
  });
  if (!name.empty() && name.size() <= kMaxLength && plain && name != "main") return {};
  return fail(errors::InvalidGrayName{.name = name, .limit = kMaxLength});
}

}  // namespace cc
