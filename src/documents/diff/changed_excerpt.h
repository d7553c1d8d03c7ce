// Finds the part of a large config that an edit touches, so that a first look at the edit need not parse all of it.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "model/types.h"

namespace cc {

// Returns both contents without the entries before the first difference and after the last one. The remaining keys keep
// their names. It goes by lines and indentation alone, so an excerpt can be invalid, for example if it has an alias,
// and it lacks the conditions of its document. Returns nullopt for formats other than YAML, properties and env.
std::optional<std::array<std::string, 2>> excerpt_changed_entries(ConfigFormat format, std::string_view before,
                                                                  std::string_view after);

}  // namespace cc
