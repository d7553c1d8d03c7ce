// For promote_text.cc: promotes XML and text, which have no flat keys.
#pragma once

#include <optional>
#include <string_view>

#include "documents/promote/promote_text.h"

namespace cc {

// See promote_text(). Discard the result if `deadline` has passed.
// requires: `rules.selected_keys` is empty
TextPromotionResult promote_unstructured(Format format, std::string_view name, std::string_view source,
                                         std::optional<std::string_view> target, const PromotionRules& rules,
                                         const Deadline& deadline);

}  // namespace cc
