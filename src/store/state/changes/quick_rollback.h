// A quick rollback undoes the latest change of an application without approvals, and also in a freeze time. It takes
// TeamRules::quick_rollback and Environment::allow_quick_rollback. Its result is what the application had just before
// that change, so it publishes nothing new. See docs/decisions/0102-keys-and-rules-for-a-shared-repository.md.
#pragma once

#include <span>

#include "model/changes/change.h"
#include "store/state/apply/apply_context.h"
#include "store/state/changes/policy_cache.h"
#include "store/state/changes/publish.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// Returns true if undoing all of the change would be a quick rollback.
bool can_roll_back_quickly(Database& db, PolicyCache& policies, const Change& change);

// Returns true if the plans are a quick rollback, and another rule would have refused them. They must be at least one,
// and all that the command does to one application.
bool needs_and_gets_quick_rollback(ApplyContext& context, std::span<PlannedRelease* const> plans);

}  // namespace cc::state
