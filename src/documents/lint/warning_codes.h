// The codes of all warnings, as used in an environment's `refuse_warnings` policy.
#pragma once

#include <span>
#include <string_view>

namespace cc::lint {

// Sorted alphabetically.
std::span<const std::string_view> warning_codes();

}  // namespace cc::lint
