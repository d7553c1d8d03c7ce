// A job of the leader: after a restore, gives the new timeline its id without waiting for a change.
#pragma once

#include <stop_token>

#include "server/node/leader/job_list.h"

namespace cc::node {

// Returns when the timeline has an id, or a stop is requested.
void assign_timeline_id(const LeaderJobContext& context, const std::stop_token& stop);

}  // namespace cc::node
