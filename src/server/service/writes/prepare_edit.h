// Turns ProposedEdits into the contents that would be published.
#pragma once

#include <functional>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/checks/content_policy.h"
#include "server/service/context.h"
#include "server/service/writes/prepared_edit.h"
#include "server/service/writes/proposed_edit.h"

namespace cc::service {

// Loads each content, merges it with what was published since its base, validates it and encrypts its values. Returns
// one result for each edit, in their order, and fails as a whole only if the workers are busy or the time is up. The
// edits must outlive the results. Checks no permission to write. Only a dry run may pass `adjust_policy`, which
// changes the rules that a content is checked by.
Task<Result<std::vector<Result<PreparedEdit>>>> prepare_edits(ServiceContext& services, const RequestContext& ctx,
                                                              const std::vector<const ProposedEdit*>& edits,
                                                              const EditOptions& options,
                                                              std::function<void(ContentPolicy&)> adjust_policy = {});

}  // namespace cc::service
