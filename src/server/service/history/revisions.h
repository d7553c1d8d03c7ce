// Revisions: the configs that a commit changed, and rolling back a whole commit.
#pragma once

#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/releases.h"
#include "server/service/configs/configs.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Lists the changed configs that the caller may read. Fails with not_found if there are none, or their releases were
// purged.
Task<Result<std::vector<state::ConfigChange>>> list_revision_changes(ServiceContext& services,
                                                                     const RequestContext& ctx, Revision revision);

// Like list_revision_changes(), as a response.
Task<Result<contract::RevisionChanges>> describe_revision(ServiceContext& services, const RequestContext& ctx,
                                                          contract::ReadRevisionRequest request);

// Tells whether the caller's own request with this idempotency key took effect. Fails if this node cannot catch up with
// the leader.
Task<Result<contract::RequestOutcome>> read_request_outcome(ServiceContext& services, const RequestContext& ctx,
                                                            contract::ReadOutcomeRequest request);

// Atomically restores each config that the commit changed, by publishing its previous release or deleting it. Fails
// with conflict if one has changed since, unless the request is forced.
Task<Result<PublishResult>> roll_back_revision(ServiceContext& services, const RequestContext& ctx,
                                               contract::RollbackRevisionRequest request);

}  // namespace cc::service
