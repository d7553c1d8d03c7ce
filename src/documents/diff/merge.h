// Three-way merge by lines.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace cc {

enum class CompetingInsertions : unsigned char { conflict, keep_both };

// Applies the edits of both sides to `base`. Returns nullopt if they replace the same line in different ways, or by
// default insert different lines at the same place. Unlike in Git, edits of adjacent lines do not conflict, since each
// line is usually a key.
std::optional<std::string> merge_lines(std::string_view base, std::string_view left, std::string_view right,
                                       CompetingInsertions insertions = CompetingInsertions::conflict);

// Returns the number of the first line of `base` at which merge_lines() fails, or 0 if it succeeds.
std::size_t find_conflicting_line(std::string_view base, std::string_view left, std::string_view right,
                                  CompetingInsertions insertions = CompetingInsertions::conflict);

}  // namespace cc
