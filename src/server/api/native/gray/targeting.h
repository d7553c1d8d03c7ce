// What gray releases of configs and of change requests have in common.
#pragma once

#include "base/result.h"
#include "contract/gray/gray.h"
#include "server/service/gray/gray.h"

namespace cc::api::native {

// Builds a change that sets only the gray release's instances and steps. Fails if contract::to_gray_steps() does.
Result<service::GrayChange> make_gray_change(const std::string& name, const contract::GrayTargeting& targeting);

}  // namespace cc::api::native
