// The codes of all warnings. Environments refuse warnings by them.
#pragma once

#include <span>
#include <string_view>

namespace cc::lint {

// Sorted alphabetically.
std::span<const std::string_view> warning_codes();

}  // namespace cc::lint
