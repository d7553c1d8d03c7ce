#include "server/redis/position.h"

#include <algorithm>
#include <limits>

#include "base/text/text.h"
#include "server/redis/errors.h"

namespace cc::redis {
namespace {

// Above the ids of all audit records, so that none is read.
constexpr std::uint64_t kNoAudits = std::numeric_limits<std::int64_t>::max();

}  // namespace

void queue_read_position(Connection& redis, const KeyBuilder& key_builder) {
  redis.queue_command({"HMGET", key_builder.position_key(), "cluster_id", "release", "release_revision", "revision"});
}

Result<OptionalEdgeCopyPosition> decode_position(const Reply& reply, const KeyBuilder& key_builder) {
  if (reply.kind == Reply::Kind::error)
    return fail(Code::unavailable,
                fmt::format("{}: {}", key_builder.position_key(), escape_unprintable(reply.text, 300)));
  const auto& items = reply.elements;
  if (items.size() != 4) return fail(Code::internal, "unexpected reply from Redis");
  if (items[0].kind == Reply::Kind::nil) return std::nullopt;
  const auto release = parse_uint(items[1].text, "release"),
             release_revision = parse_uint(items[2].text, "release_revision"),
             revision = parse_uint(items[3].text, "revision");
  // An invalid or incomplete position is treated as missing: a full copy corrects it.
  if (!release || !release_revision || !revision) return std::nullopt;
  return EdgeCopyPosition{.cluster_id = items[0].text,
                          .release_id = *release,
                          .release_revision = *release_revision,
                          .synced_revision = *revision};
}

Result<OptionalEdgeCopyPosition> read_position(Connection& redis, const KeyBuilder& key_builder) {
  queue_read_position(redis, key_builder);
  TRY(const auto replies, redis.execute_pipeline());
  return decode_position(replies.back(), key_builder);
}

void queue_write_position(Connection& redis, const KeyBuilder& key_builder, const EdgeCopyPosition& position) {
  redis.queue_command({"HSET", key_builder.position_key(), "cluster_id", position.cluster_id, "release",
                       std::to_string(position.release_id), "release_revision",
                       std::to_string(position.release_revision), "revision",
                       std::to_string(position.synced_revision)});
}

Result<EdgeCopyPosition> read_local_position(const state::ChangeFeed& feed, const Deadline& deadline) {
  TRY(const auto latest, feed.read_head(deadline));
  return EdgeCopyPosition{
      .cluster_id = latest.cluster_id, .release_id = latest.position.release_id, .synced_revision = latest.revision};
}

Result<EdgeCopyPosition> read_release_position(const state::ChangeFeed& feed, std::uint64_t release_id,
                                               const Deadline& deadline) {
  const std::uint64_t before = release_id - std::min<std::uint64_t>(release_id, 1);
  TRY(const auto batch, feed.read_batch({.release_id = before, .audit_id = kNoAudits}, {.max_releases = 1}, deadline));
  EdgeCopyPosition position{.cluster_id = batch.cluster_id, .release_id = release_id};
  if (!batch.releases.empty() && batch.releases.front().id == release_id)
    position.release_revision = batch.releases.front().release->revision;
  return position;
}

state::FeedPosition to_feed_position(const EdgeCopyPosition& position) {
  return {.release_id = position.release_id, .audit_id = kNoAudits};
}

Result<> check_cluster_id(const EdgeCopyPosition& position, const std::string& cluster_id,
                          const KeyBuilder& key_builder) {
  if (position.cluster_id == cluster_id) return {};
  return fail(errors::EdgeCopyOfOtherCluster{
      .prefix = key_builder.prefix, .other = escape_unprintable(position.cluster_id, 100), .own = cluster_id});
}

}  // namespace cc::redis
