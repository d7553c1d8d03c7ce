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

// Adds a notice if the release of the config with this revision and time is known to have failed.
void tell_of_failed_release(Session& session, const ConfigKey& key, Revision revision, Wall time);

}  // namespace cc::cli
