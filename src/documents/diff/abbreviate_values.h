// Shortens the two values of a changed key for one line of a preview or a summary.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

namespace cc {

inline constexpr std::size_t kMaxSummaryTextBytes = 200;  // bytes

// Escapes both values. Of long values and those with several lines, the differences remain, each with some text of its
// line, and "…" stands for the rest. After about `max_bytes` bytes, a value ends with "… (12 more changed bytes)".
// nullopt: the key does not exist. Takes near-linear time.
void abbreviate_values(std::optional<std::string>& before, std::optional<std::string>& after, std::size_t max_bytes);

}  // namespace cc
