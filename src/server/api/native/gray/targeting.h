// What gray releases of configs and of change requests have in common.
#pragma once

#include "base/result.h"
#include "contract/gray/gray.h"
#include "server/service/gray/gray.h"

namespace cc::api::native {

// A change of only the instances and steps of this gray release. Errors: those of contract::steps_of().
Result<service::GrayChange> make_gray_change(const std::string& name, const contract::GrayTargeting& targeting);

}  // namespace cc::api::native
