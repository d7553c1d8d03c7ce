// Tests the PostgreSQL and Redis of the settings without starting a node. Changes nothing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "server/node/settings/settings.h"

namespace cc::node {

struct ServerAccess {
  std::string name;     // "PostgreSQL" or "Redis"
  std::string primary;  // host:port
  std::optional<Phrase> warning;
};

// One result for each server that the settings name. The error has one line for each server that a node could not use.
Result<std::vector<ServerAccess>> check_server_access(const Settings& settings, const Clock& clock);

}  // namespace cc::node
