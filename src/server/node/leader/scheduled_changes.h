// Publishes scheduled change requests at their time. It runs on the leader. The state contains the times, so a new
// leader continues.
#pragma once

#include <stop_token>

#include "base/clock.h"
#include "server/node/io_thread.h"
#include "store/state/queries/queries.h"

namespace cc::node {

struct ScheduledChangeDependencies {
  const state::Queries& queries;
  const Clock& clock;
  IoThread& io_thread;  // publishes them
};
// Runs until a stop is requested.
void run_scheduled_changes(const ScheduledChangeDependencies& dependencies, const std::stop_token& stop);

}  // namespace cc::node
