// Tells the Spring Boot starter which passwords Spring could change. Other products' protocols do not mark them.
#pragma once

#include <set>
#include <span>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/context.h"
#include "server/service/instances/instance_tracking.h"

namespace cc::service {

// Returns the decrypted values with a placeholder or an expression that the instance in `ctx` gets with the `followed`
// configs, or has received with contents that were replaced or deleted in the last minutes. It leaves out the configs
// whose secrets the caller may not read, and has the others audited as a read. Fails if it needs the history, and
// cannot read it now.
Task<Result<std::set<std::string>>> reveal_passwords_with_placeholders(ServiceContext& services,
                                                                       const RequestContext& ctx,
                                                                       std::span<const FollowedConfigs> followed);

}  // namespace cc::service
