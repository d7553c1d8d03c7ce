// Finds the commits that an import brings to each application, and the users who wrote them.
#pragma once

#include <string>

#include "base/result.h"
#include "contract/configs/commit_history.h"
#include "server/service/context.h"
#include "server/service/transfer/import_plan.h"

namespace cc::service {

// Fills in ImportPlan::commits. The commits of a file are those that have touched it since the commit of its published
// release or, if that is not known, since `previous_commit`. Those that were reverted do not count. If that leaves
// none, the last one that touched it does. Blocks.
Result<> summarize_commits(const state::Queries& queries, const identity::Caller& caller,
                           const contract::CommitHistory& history, const std::string& previous_commit,
                           ImportPlan& plan);

}  // namespace cc::service
