// Publishes pending changes when their time or their turn has come. The state has both, so a new leader continues.
#pragma once

#include <stop_token>

#include "base/clock.h"
#include "server/node/io_thread.h"
#include "store/state/queries/queries.h"

namespace cc::node {

struct PendingChangeDependencies {
  const state::Queries& queries;
  const Clock& clock;
  IoThread& io_thread;  // publishes them
};
// Runs until a stop is requested.
void run_pending_changes(const PendingChangeDependencies& dependencies, const std::stop_token& stop);

}  // namespace cc::node
