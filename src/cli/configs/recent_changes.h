// Implements `history` without a config, which lists pending items and then the recent changes.
#pragma once

#include <string>

#include "cli/session.h"
#include "contract/changes/changes.h"

namespace cc::cli {

// Limits `query` to an environment, an application in it, or a config. Other scopes are usage errors.
Result<> set_change_scope(contract::ListChangesRequest& query, const std::string& scope);

// "  prod/shop/default/a.yaml: pool.size 10 → 3", one line for each key.
std::string format_config_diff_summary(const contract::ConfigDiffSummary& diff_summary);

Result<> print_recent_changes(Session& session, contract::ListChangesRequest query, const ListOptions& list_options,
                              const ReadConsistency& consistency);

// For a list without results: fails if `author` is set and unknown. A deleted user is known by old changes.
Result<> validate_change_author(Session& session, const std::string& author);

// Adds a notice if the change that published a config's latest release is known to have failed.
void warn_if_change_failed(Session& session, ChangeNumber number);

}  // namespace cc::cli
