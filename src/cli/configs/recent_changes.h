// Implements `history` without a config, which lists pending items and then the recent changes.
#pragma once

#include <string>

#include "cli/session.h"
#include "contract/configs/recent_changes.h"

namespace cc::cli {

// "  prod/shop/default/a.yaml: pool.size 10 → 3", one line for each key.
std::string format_config_diff_summary(const contract::ConfigDiffSummary& diff_summary);

Result<> print_recent_changes(Session& session, const contract::RecentChangesQuery& query,
                              const ListOptions& list_options, const ReadConsistency& consistency);

// Adds a notice if the release of the config with this revision and time is known to have failed.
void warn_if_release_failed(Session& session, const ConfigAddress& address, Revision revision, Timestamp published_at);

}  // namespace cc::cli
