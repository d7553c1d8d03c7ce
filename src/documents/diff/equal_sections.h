// Speeds up comparisons by removing identical sections before parsing. Two environments usually differ in only a few
// lines of a long config.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "model/types.h"

namespace cc {

// Returns both contents without the top-level sections that have the same text in both. diff_keys() returns the same
// rows for them. Returns nullopt if there is no such section, if the format is neither YAML nor properties, or if a
// content uses a notation in which sections cannot be found without a parser.
// requires: both pass validate_syntax()
std::optional<std::array<std::string, 2>> remove_equal_sections(ConfigFormat format, std::string_view left,
                                                                std::string_view right);

}  // namespace cc
