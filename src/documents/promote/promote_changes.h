// Promotes what has changed in the source since an earlier promotion, as a three-way merge.
#pragma once

#include <optional>
#include <string_view>

#include "documents/promote/promote_text.h"

namespace cc {

// Like promote_config_text(), but the result is `target`, with its comments, and with what the source has changed since
// `base`, its text at the last promotion. What both have changed differently is a conflict, unless `rules` decide it.
//
// Without a base, the target gets what only the source has, and keeps what only it has. A key, a list of values or a
// rule that both have with different values is a conflict. If the base is lost, so is every other difference.
//
// A conflict that no key describes, as between two edits of a list of maps, has the key `config_name`: to take that
// drops the target's own items, documents and lines.
// requires: all texts pass validate_syntax()
Result<TextPromotionResult> promote_config_changes(ParseCache& cache, ConfigFormat format, std::string_view config_name,
                                                   std::optional<std::string_view> base, std::string_view source,
                                                   std::string_view target, PromotionRules rules,
                                                   const Deadline& deadline = {});

}  // namespace cc
