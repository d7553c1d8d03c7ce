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

// Returns true if a change is rolling out that will publish the config.
Result<bool> has_rollout(Session& session, const ConfigAddress& address);

}  // namespace cc::cli
