// Finds what a promotion would overwrite although it is newer in the target, such as a fix made in an emergency.
#pragma once

#include <cstdint>

#include "server/service/history/history_source.h"
#include "server/service/promotion/promotion_selection.h"

namespace cc::service {

// Sets `changed_in_target` of the keys whose last change in the target is later than their last change in the source,
// or of the config if it has no keys. Looks at the last releases only, and skips what it cannot read. `budget_bytes`:
// the bytes of contents that may still be read, which it reduces. Blocks.
void mark_newer_target_changes(const RequestContext& ctx, const HistorySource& history, const PromotionJob& job,
                               PromotedConfig& config, std::uint64_t& budget_bytes);

}  // namespace cc::service
