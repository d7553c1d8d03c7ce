// Environment-specific keys, such as addresses and passwords. A promotion does not change them.
#pragma once

#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/environment_keys.h"
#include "model/types.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"

namespace cc::service {

using contract::EnvironmentKeyPatternsResponse;

// Omits the applications that the caller may not read.
Task<Result<EnvironmentKeyPatternsResponse>> read_environment_key_patterns(ServiceContext& services,
                                                                           const RequestContext& ctx);
// Returns all patterns after the change.
Task<Result<PutResult<EnvironmentKeyPatternsResponse>>> put_environment_key_patterns(
    ServiceContext& services, const RequestContext& ctx, contract::PutEnvironmentKeyPatternsRequest request);

// Returns the global patterns, followed by those of `application`.
std::vector<std::string> environment_specific_key_patterns(const std::vector<EnvironmentSpecificKeyPatterns>& entries,
                                                           const std::string& application);

}  // namespace cc::service
