// Tests whether a node could write the edge copy. Changes nothing.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "server/redis/primary.h"

namespace cc::redis {

struct AccessCheckResult {
  std::string primary_endpoint;  // host:port
  std::optional<LocalizedMessage> warning;
};

// Logs in at the primary, and checks that it accepts the commands of a node for keys with this prefix. Errors say what
// to do. Blocks for some seconds.
Result<AccessCheckResult> check_access(const ConnectOptions& options, std::string_view key_prefix, const Clock& clock);

}  // namespace cc::redis
