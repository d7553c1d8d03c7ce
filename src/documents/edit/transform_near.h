// Changes a few strings of a large document without parsing all of it.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "documents/edit/set_value.h"
#include "model/types.h"

namespace cc {

// Like transform_string_values(), but only for the strings around `parts`, which are views of `content` in ascending
// order. It parses their lines, up to `max_line_bytes` apart from the parts, and otherwise only the double-quoted
// string that a part is in. Returns nullopt if neither can be parsed alone.
//
// A line can mean something else in its context, such as in a string of several lines. So compare the result with that
// of transform_string_values() once, before you rely on it for a document.
// REQUIRES: can_flatten(format)
std::optional<std::string> transform_string_values_near(ConfigFormat format, std::string_view content,
                                                        std::span<const std::string_view> parts,
                                                        std::size_t max_line_bytes, const StringTransform& transform);

}  // namespace cc
