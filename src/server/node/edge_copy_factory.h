// Creates the edge copy of this node from its settings.
#pragma once

#include <memory>
#include <optional>

#include "base/async/event_notifier.h"
#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "server/node/settings/settings.h"
#include "server/redis/edge_copy.h"
#include "store/consensus/log.h"

namespace cc::node {

// Returns nullopt if Redis is not configured. Fails with invalid_argument if a Sentinel is not host:port.
Result<std::optional<redis::ConnectOptions>> make_redis_options(const Settings& settings);

// Arguments passed by reference must outlive the result.
std::unique_ptr<redis::EdgeCopy> make_edge_copy(const redis::ConnectOptions& redis, const Settings& settings,
                                                const Path& state_file, EventNotifier& commit_notifier,
                                                consensus::Log& log, const Clock& clock);

}  // namespace cc::node
