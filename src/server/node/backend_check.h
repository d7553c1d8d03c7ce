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
  std::string name;              // "PostgreSQL" or "Redis"
  std::string primary_endpoint;  // host:port
  std::optional<LocalizedMessage> warning;
};

// One result for each server that the settings name. The error has one line for each server that a node could not use.
Result<std::vector<BackendCheckResult>> check_backends(const Settings& settings, const Clock& clock);

}  // namespace cc::node
