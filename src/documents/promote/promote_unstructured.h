// For promote_text.cc: promotes XML and text, which have no flat keys.
#pragma once

#include <string_view>

#include "documents/keys/parsed_config.h"
#include "documents/promote/promote_text.h"

namespace cc {

// See promote_config_text(). `target` may be null. Discard the result if `deadline` has passed.
// requires: `rules.selected_keys` is empty
TextPromotionResult promote_unstructured_text(std::string_view config_name, const ParsedConfig& source,
                                              const ParsedConfig* target, const PromotionRules& rules,
                                              const Deadline& deadline);

}  // namespace cc
