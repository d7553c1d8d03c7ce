// Which instances a rule would select. It uses the functions that store and serve gray releases.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "contract/gray/preview.h"
#include "server/service/context.h"

namespace cc::service {

// Requires the permission to read each config. Returns the errors of normalize_gray_rule() and allocate_slots().
Task<Result<contract::GrayPreview>> preview_gray_release(ServiceContext& services, const RequestContext& ctx,
                                                         contract::GrayPreviewRequest request);

}  // namespace cc::service
