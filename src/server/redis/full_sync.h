// Rebuilds the copy in Redis if it is missing or has another history. Writes all published configs, deletes all others,
// and stores the position last. Clients can keep reading; a missing position shows that the copy is incomplete.
//
// Two nodes may both believe that they lead. So the writer takes a lock that holds its term
// (KeyBuilder::sync_lock_key()), and aborts if the lock changes. A node never takes the lock from one with a higher
// term.
#pragma once

#include <cstdint>

#include "base/clock.h"
#include "server/redis/connection.h"
#include "server/redis/key_builder.h"
#include "server/redis/position.h"
#include "store/state/feed/change_feed.h"

namespace cc::redis {

// Blocks until the sync is done, reading the state in batches, and returns the new position. Fails with conflict if the
// stored position is not `expected_position` or another node is writing. The caller must then reread the position.
Result<EdgeCopyPosition> run_full_sync(Connection& redis, const KeyBuilder& key_builder, const state::ChangeFeed& feed,
                                       const OptionalEdgeCopyPosition& expected_position, std::uint64_t raft_term,
                                       const Clock& clock, const std::stop_token& stop);

}  // namespace cc::redis
