// The position of the copy, which is stored in Redis and changes in the same transactions.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/async/deadline.h"
#include "base/result.h"
#include "model/types.h"
#include "server/redis/connection.h"
#include "server/redis/key_builder.h"
#include "store/state/feed/change_feed.h"

namespace cc::redis {

struct EdgeCopyPosition {
  std::string cluster_id;
  std::uint64_t release_id = 0;   // the latest release in the copy
  Revision release_revision = 0;  // its revision: differs in another history
  Revision synced_revision = 0;   // the copy is complete up to this revision
  bool operator==(const EdgeCopyPosition&) const = default;
};

// nullopt if the copy is missing or incomplete.
using OptionalEdgeCopyPosition = std::optional<EdgeCopyPosition>;

// Adds the command that reads the position; decode_position() decodes the reply.
void queue_read_position(Connection& redis, const KeyBuilder& key_builder);
Result<OptionalEdgeCopyPosition> decode_position(const Reply& reply, const KeyBuilder& key_builder);
// Sends that command after the ones that were added before, and decodes the reply.
Result<OptionalEdgeCopyPosition> read_position(Connection& redis, const KeyBuilder& key_builder);
void queue_write_position(Connection& redis, const KeyBuilder& key_builder, const EdgeCopyPosition& position);

// The position of the state: its latest release and its revision.
Result<EdgeCopyPosition> read_local_position(const state::ChangeFeed& feed, const Deadline& deadline);
// Returns the position of a past release. `synced_revision` is left unset, as is `release_revision` if the release was
// deleted.
Result<EdgeCopyPosition> read_release_position(const state::ChangeFeed& feed, std::uint64_t release_id,
                                               const Deadline& deadline);
// Where to continue with state::ChangeFeed. Audit records are not copied.
state::FeedPosition to_feed_position(const EdgeCopyPosition& position);

// Fails with permission_denied if the copy belongs to another cluster.
Result<> check_cluster_id(const EdgeCopyPosition& position, const std::string& cluster_id,
                          const KeyBuilder& key_builder);

}  // namespace cc::redis
