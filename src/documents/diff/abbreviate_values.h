// Shortens the two values of a changed key for one line of a preview or a summary.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

namespace cc {

inline constexpr std::size_t kMaxSummaryTextBytes = 200;

// Escapes both values in place. Long and multi-line values are reduced to the parts that differ, with some context from
// the same line and "…" for the rest. After about `max_bytes`, a value ends with "… (12 more changed bytes)". nullopt
// means that the key does not exist on that side. Takes near-linear time.
void abbreviate_values(std::optional<std::string>& before, std::optional<std::string>& after, std::size_t max_bytes);

}  // namespace cc
