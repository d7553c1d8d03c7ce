// Carries the lines of one text over into another, which keeps its comments.
#pragma once

#include <string>
#include <string_view>

#include "model/types.h"

namespace cc {

// Whether the line is blank, or only a comment in the usual notations of the format.
bool is_comment_line(ConfigFormat format, std::string_view line);

enum class TargetOnlyLines : unsigned char { drop, keep };

// Returns `target` with the lines that only `source` has, and the comments above them. Lines that differ only in a
// comment are equal, and all comment lines of `target` stay. If its own lines are kept, so is their order.
//
// This knows nothing of the syntax, so the caller must check the result.
std::string splice_lines(ConfigFormat format, std::string_view target, std::string_view source,
                         TargetOnlyLines target_only);

}  // namespace cc
