// Tracks lines across an edit, so that a review comment stays with its key.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "model/types.h"

namespace cc {

// Maps each 1-based line number of `before` to the line of `after` with the same text and key, or to 0 if there is
// none.
// requires: both pass validate_syntax()
std::vector<std::size_t> map_unchanged_lines(ConfigFormat old_format, std::string_view before, ConfigFormat new_format,
                                             std::string_view after);

}  // namespace cc
