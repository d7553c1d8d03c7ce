// For promote_text.cc: promotes XML and text, which have no flat keys.
#pragma once

#include <optional>
#include <string_view>

#include "documents/promote/promote_text.h"

namespace cc {

// See promote_config_text(). Discard the result if `deadline` has passed.
// requires: `rules.selected_keys` is empty
TextPromotionResult promote_unstructured_text(ConfigFormat format, std::string_view config_name,
                                              std::string_view source_content,
                                              std::optional<std::string_view> target_content,
                                              const PromotionRules& rules, const Deadline& deadline);

}  // namespace cc
