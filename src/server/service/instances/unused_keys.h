// Finds the keys that no running program takes, from what their libraries report.
#pragma once

#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/cluster/instances.h"
#include "server/service/context.h"

namespace cc::service {

// A key is listed only if all instances of its config report it. Skips secret configs, and those that the caller may
// not read.
Task<Result<contract::UnusedKeysResponse>> list_unused_keys(ServiceContext& services, const RequestContext& ctx,
                                                            std::string prefix);

}  // namespace cc::service
