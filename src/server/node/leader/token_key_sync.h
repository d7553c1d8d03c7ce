// Gives observers the public keys for tokens. Runs on the leader.
#pragma once

#include <stop_token>

#include "server/node/leader/job_list.h"

namespace cc::node {

// Returns when the state has the keys of this node's settings, or a stop is requested. They differ after a change of
// security.jwt_secret, and after a restore.
void sync_token_public_keys(const LeaderJobContext& context, const std::stop_token& stop);

}  // namespace cc::node
