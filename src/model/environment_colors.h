// The colors that an environment can be labeled with. Each user interface picks shades that suit its theme.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace cc {

inline constexpr std::array<std::string_view, 9> kEnvironmentColors = {"red",  "orange", "yellow", "green", "cyan",
                                                                       "blue", "purple", "pink",   "gray"};

constexpr bool is_environment_color(std::string_view name) noexcept {
  return std::ranges::find(kEnvironmentColors, name) != kEnvironmentColors.end();
}

}  // namespace cc
