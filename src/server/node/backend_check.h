// Tests the PostgreSQL and Redis of the settings without starting a node. Changes nothing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "server/node/settings/settings.h"

namespace cc::node {

struct BackendCheckResult {
  std::string backend_name;      // "PostgreSQL" or "Redis"
  std::string primary_endpoint;  // host:port
  std::optional<LocalizedMessage> warning;
};

// Returns one result per configured backend. On failure, the error has one line per backend that a node could not use.
Result<std::vector<BackendCheckResult>> check_backends(const Settings& settings, const Clock& clock);

}  // namespace cc::node
