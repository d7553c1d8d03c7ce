// Environment-specific keys, such as addresses and passwords. A promotion does not change them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

struct AllEnvironmentKeys {
  std::vector<std::string> patterns;            // for all applications
  bool are_usual = true;                        // `patterns` are the defaults
  std::vector<EnvironmentKeys> applications{};  // applications with their own patterns, by name
  bool repeated = false;                        // result of an earlier request with the same idempotency key
};

// Contains only applications that the caller may read.
Task<Result<AllEnvironmentKeys>> read_environment_keys(Context& context, const Call& call);
// `application` is "" for the patterns of all applications. Without `patterns`, restores the defaults, or deletes those
// of the application.
Task<Result<AllEnvironmentKeys>> put_environment_keys(Context& context, const Call& call, std::string application,
                                                      std::optional<std::vector<std::string>> patterns);

// The patterns that apply to an application: those for all applications come first.
std::vector<std::string> patterns_for(const std::vector<EnvironmentKeys>& all, const std::string& application);

}  // namespace cc::service
