// For promote_text.cc: promotes XML and text, which have no flat keys.
#pragma once

#include <optional>
#include <string_view>

#include "documents/promote/promote_text.h"

namespace cc {

// See promote_text(). requires: `rules.chosen` is empty. The result is void if `deadline` has passed.
TextPromotionResult promote_unstructured(Format format, std::string_view name, std::string_view source,
                                         std::optional<std::string_view> target, const PromotionRules& rules,
                                         const Deadline& deadline);

}  // namespace cc
