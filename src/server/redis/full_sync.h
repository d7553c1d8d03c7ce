// Creates a complete copy in Redis if there is none, or if the copy has another history: writes all published
// configs, deletes all others, and then writes the position. Clients can read during this time; a missing position
// means that the copy is not complete.
//
// Two nodes may believe that they lead. So the writer stores a mark with its term under `filling`, and stops when the
// mark has changed. A node with a smaller term does not replace the mark of a greater one.
#pragma once

#include <cstdint>

#include "base/clock.h"
#include "server/redis/connection.h"
#include "server/redis/key_builder.h"
#include "server/redis/position.h"
#include "store/state/feed/change_feed.h"

namespace cc::redis {

// `expected_position`: the last known position, which must not have changed. Returns the new position. `conflict` if
// another node writes to the copy: then check the position again. The state is read in batches, never as a whole.
Result<EdgeCopyPosition> run_full_sync(Connection& redis, const KeyBuilder& keys, const state::ChangeFeed& feed,
                                       const OptionalPosition& expected_position, std::uint64_t raft_term,
                                       const Clock& clock, const std::stop_token& stop);

}  // namespace cc::redis
