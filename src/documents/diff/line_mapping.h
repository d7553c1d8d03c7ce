// Where the lines of a content are in its next version, so that a comment on a line stays with its key.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "model/types.h"

namespace cc {

// For the number of each line of `before`, from 1: the line of `after` with the same text and key; 0 if there is none.
// requires: both pass validate_syntax()
std::vector<std::size_t> map_unchanged_lines(Format old_format, std::string_view before, Format new_format,
                                             std::string_view after);

}  // namespace cc
