// Checks content with the rules for publishing, but saves nothing. For editors, which check the content while the user
// types.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/check.h"
#include "server/service/context.h"

namespace cc::service {

// Requires the permission to edit the config's drafts. Reports only the first syntax error.
Task<Result<contract::CheckConfigResponse>> check_config(ServiceContext& services, const RequestContext& ctx,
                                                         contract::CheckConfigRequest request);

}  // namespace cc::service
