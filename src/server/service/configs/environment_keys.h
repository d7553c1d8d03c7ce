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

using contract::AllEnvironmentKeys;

// Contains only applications that the caller may read.
Task<Result<AllEnvironmentKeys>> read_environment_keys(Context& context, const Call& call);
// Returns all patterns after the change.
Task<Result<PutResult<AllEnvironmentKeys>>> put_environment_keys(Context& context, const Call& call,
                                                                 contract::EnvironmentKeysChange change);

// The patterns that apply to an application: those for all applications come first.
std::vector<std::string> patterns_for(const std::vector<EnvironmentKeys>& all, const std::string& application);

}  // namespace cc::service
