// Finds what a promotion would overwrite although it is newer in the target, such as a fix made in an emergency.
#pragma once

#include <cstdint>

#include "server/service/history/history_source.h"
#include "server/service/promotion/promotion_selection.h"

namespace cc::service {

// Sets `changed_in_target` on each key that changed more recently in the target than in the source, or on the config if
// it has no keys. This is best effort: it examines only recent releases and skips unreadable ones. Subtracts the
// content that it reads from `remaining_read_bytes`, and stops when that runs out. Blocks.
void mark_newer_target_changes(const RequestContext& ctx, const HistorySource& history, const PromotionJob& job,
                               PromotedConfig& config, std::uint64_t& remaining_read_bytes);

}  // namespace cc::service
