// The position of the copy, which is stored in Redis and changes in the same transactions.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/async/deadline.h"
#include "base/result.h"
#include "model/types.h"
#include "server/redis/keys.h"
#include "server/redis/redis.h"
#include "store/state/feed/projection_feed.h"

namespace cc::redis {

struct Position {
  std::string cluster_id;
  std::uint64_t release = 0;      // number of the newest release in the copy
  Revision release_revision = 0;  // its revision: differs in another history
  Revision revision = 0;          // the copy is complete up to this revision
  bool operator==(const Position&) const = default;
};

// Nothing if there is no copy or it is not complete.
using MaybePosition = std::optional<Position>;

// Adds the command that reads the position; position_of() decodes the reply.
void add_read_position(Redis& redis, const Keys& keys);
Result<MaybePosition> position_of(const Reply& reply, const Keys& keys);
// Sends that command after the ones that were added before, and decodes the reply.
Result<MaybePosition> read_position(Redis& redis, const Keys& keys);
void add_write_position(Redis& redis, const Keys& keys, const Position& position);

// The position of the state: its newest release and its revision.
Result<Position> position_of_state(const state::ChangeFeed& feed, const Deadline& until);
// The position of a release that the state had. Without `revision`; without `release_revision` if the release was
// deleted.
Result<Position> position_at(const state::ChangeFeed& feed, std::uint64_t release, const Deadline& until);
// Where to continue with state::ChangeFeed. Audit records are not copied.
state::FeedPosition after(const Position& position);

// permission_denied, with advice, if the copy belongs to another cluster.
Result<> belongs_to(const Position& position, const std::string& cluster_id, const Keys& keys);

}  // namespace cc::redis
