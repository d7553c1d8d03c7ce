// Finds what a promotion would overwrite although it is newer in the target, such as a fix made in an emergency.
#pragma once

#include "documents/diff/diff_budget.h"
#include "server/service/history/history_source.h"
#include "server/service/promotion/promotion_selection.h"

namespace cc::service {

// Sets `changed_in_target` on each key that changed more recently in the target than in the source, or on the config if
// it has no keys. This is best effort: it examines only recent releases and skips unreadable ones. It stops
// when `budget` runs out. Blocks.
void mark_newer_target_changes(const RequestContext& ctx, const HistorySource& history, const PromotionJob& job,
                               PromotedConfig& config, DiffBudget& budget);

}  // namespace cc::service
