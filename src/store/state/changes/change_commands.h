// What the handlers of commands about one change have in common.
#pragma once

#include "base/result.h"
#include "model/changes/policy.h"
#include "store/state/apply/apply_context.h"

namespace cc::state {

// Sets the audit action and target, and returns the change. Fails with not_found.
Result<Change> begin_change_command(ApplyContext& context, AuditAction action, ChangeNumber number);

// Fails with conflict unless `seen` is the change's Change::revision.
Result<> check_edits_unchanged(const Change& change, Revision seen);

// Asks the policy about an action that does not publish. `facts.now` defaults to the command's time.
Result<Route> check_action(ApplyContext& context, Change change, ChangeAction action, ChangeFacts facts = {});

}  // namespace cc::state
