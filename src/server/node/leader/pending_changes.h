// Publishes pending changes when their time or their turn has come. The state has both, so a new leader continues.
#pragma once

#include <stop_token>

#include "server/node/leader/job_list.h"

namespace cc::node {

// Runs until a stop is requested.
void run_pending_changes(const LeaderJobContext& context, const std::stop_token& stop);

}  // namespace cc::node
