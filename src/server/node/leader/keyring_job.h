// The leader's work on the keyring (decision 0071):
//
// * It gives each observer the data keys that raft.observer_environments names for it.
// * After a rotation it encrypts everything again, in the state and in the archive, and then deletes the old keys.
// * While there is one key, it encrypts the history of new secrets: history_concealment.h.
// * It creates a keyring after a restore with another encryption key. The restore cannot: each node restores by itself,
//   and would generate other keys.
#pragma once

#include <stop_token>

#include "server/node/leader/job_list.h"

namespace cc::node {

// A job of the leader. Runs until a stop is requested. The next leader continues where it has ended.
void run_keyring_maintenance(const LeaderJobContext& context, const std::stop_token& stop);

}  // namespace cc::node
