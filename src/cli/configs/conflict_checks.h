// Detects conflicts with changes of other users, before several changes that are not one commit.
#pragma once

#include <string>

#include "cli/session.h"
#include "model/types.h"

namespace cc::cli {

// conflict when the draft of `key` belongs to another user. A missing draft is no conflict.
Result<> check_draft_is_own(Session& session, const ConfigKey& key);

// The latest change of a config: "alice published version 3 at 2026-12-21T08:00:00.000Z (hotfix)".
Result<std::string> newest_change(Session& session, const ConfigKey& key);

// The name of the running rollout of a config; empty if it has none.
Result<std::string> running_rollout(Session& session, const ConfigKey& key);

}  // namespace cc::cli
