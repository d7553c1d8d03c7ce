// What only the dry run of an import needs: a reader's view of it, and the rules that would apply.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/context.h"
#include "server/service/transfer/import.h"
#include "server/service/transfer/import_plan.h"

namespace cc::service {

// Returns the caller with the role publisher wherever it has `permission`, to ask what a publisher's request would do.
// It gains no access to secrets. Whoever proposes a command with it must have authorized that in another way.
identity::CallerPtr assume_publisher_role(const identity::Caller& caller, Permission permission);

// Removes what the result of a dry run says about open changes, for a caller who may not read them.
// requires: `plan` has no open changes
void hide_open_changes(const ImportPlan& plan, ImportResult& result);

// Fills in ImportResult::rules.
Task<Result<>> add_import_rules(ServiceContext& services, const RequestContext& ctx, const ImportPlan& plan,
                                ImportResult& result);

}  // namespace cc::service
