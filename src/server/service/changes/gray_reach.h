// Keeps the gray releases of a config, taken together, from replacing its required steps.
#pragma once

#include <cstdint>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/changes/change.h"
#include "server/service/context.h"

namespace cc::service {

// Fails with permission_denied if more than kMaxManualShare of the instances of a config, and more than one, would have
// gray releases once all of these have taken their steps. Those of other configs count if they edit one of the same
// keys. The result does not depend on which came first. If all have plain percentages of that config, it leaves the
// limit to evaluate_policy().
//
// `change` has its new selector and steps, but still its old slots, which are to become `share`. If it is not stored
// yet, it needs its contents. `others` are the other
// active changes of its application. Checks no permissions.
Task<Result<>> check_gray_reach(ServiceContext& services, const RequestContext& ctx, Change change, std::uint32_t share,
                                std::vector<Change> others);

}  // namespace cc::service
