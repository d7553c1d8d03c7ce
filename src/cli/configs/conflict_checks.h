// Detects conflicts with changes of other users, before several changes that are not one commit.
#pragma once

#include <string>

#include "cli/session.h"
#include "model/types.h"

namespace cc::cli {

// conflict when the draft of `address` belongs to another user. A missing draft is no conflict.
Result<> check_draft_ownership(Session& session, const ConfigAddress& address);

// The latest change of a config: "alice published version 3 at 2026-12-21T08:00:00.000Z (hotfix)".
Result<std::string> describe_latest_change(Session& session, const ConfigAddress& address);

// The name of the running rollout of a config; empty if it has none.
Result<std::string> fetch_active_rollout_name(Session& session, const ConfigAddress& address);

}  // namespace cc::cli
