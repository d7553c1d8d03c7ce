// Detects conflicts with other users' changes up front, for commands whose changes are not atomic.
#pragma once

#include <string>

#include "cli/session.h"
#include "model/types.h"

namespace cc::cli {

// Fails with conflict if the draft of `address` belongs to another user. A missing draft is no conflict.
Result<> check_draft_ownership(Session& session, const ConfigAddress& address);

// Describes the latest change of a config: "alice published release 3 at 2026-12-21T08:00:00.000Z (hotfix)".
Result<std::string> describe_latest_change(Session& session, const ConfigAddress& address);

// The name of the running rollout of a config; empty if it has none.
Result<std::string> fetch_active_rollout_name(Session& session, const ConfigAddress& address);

}  // namespace cc::cli
