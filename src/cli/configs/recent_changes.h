// The command `history` without a config: the recent changes, and what waits above them.
#pragma once

#include <string>

#include "cli/session.h"
#include "contract/configs/recent_changes.h"

namespace cc::cli {

// "  prod/shop/default/a.yaml: pool.size 10 → 3", one line for each key.
std::string config_summary_text(const contract::ConfigSummary& config);

Result<> print_recent_changes(Session& session, const contract::RecentChangesQuery& query, const ListOptions& page,
                              const ReadConsistency& consistency);

}  // namespace cc::cli
