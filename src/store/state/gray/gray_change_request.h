// Gray releases with the contents of a change request.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "model/audit_action.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/gray/gray_rows.h"

namespace cc::state {

// Starts or changes a gray release for each config of the change request, with the same instances, and returns them.
// ApplyContext::review must be set.
Result<std::vector<PlannedGrayRelease>> start_gray_releases(ApplyContext& context, const StoredChangeRequest& request,
                                                            const log::PublishChangeRequest& op);

// Adds the event of `action` to the open change requests whose contents these gray releases have: they were paused or
// abandoned. `reason` can be empty. A scheduled publish of these contents for all instances is cancelled.
void record_gray_stopped(ApplyContext& context, const std::vector<GrayRelease>& stopped, AuditAction action,
                         const std::string& reason);

}  // namespace cc::state
