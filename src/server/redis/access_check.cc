#include "server/redis/access_check.h"

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/redis/errors.h"
#include "server/redis/key_builder.h"

namespace cc::redis {
namespace {

// Redis checks permissions, memory and replicas when it queues a command. The transaction is never executed.
Result<> check_commands(Connection& redis, const KeyBuilder& keys) {
  const std::string key = keys.sync_lock_key(), channel = keys.changes_channel();
  redis.queue({"WATCH", key});
  TRYV(redis.execute({"MULTI"}));
  redis.queue({"GET", key});
  redis.queue({"HMGET", key, "a"});
  redis.queue({"SCAN", "0"});
  redis.queue({"SET", key, ""});
  redis.queue({"HSET", key, "a", ""});
  redis.queue({"INCRBY", key, "0"});
  redis.queue({"ZADD", key, "0", "a"});
  redis.queue({"ZRANGEBYSCORE", key, "0", "0"});
  redis.queue({"ZREMRANGEBYSCORE", key, "0", "0"});
  redis.queue({"PEXPIRE", key, "1"});
  redis.queue({"DEL", key});
  redis.queue({"UNLINK", key});
  redis.queue({"PUBLISH", channel, ""});
  TRY(const std::vector<Reply> replies, redis.execute_pipeline());
  for (const Reply& reply : replies) {
    if (reply.kind != Reply::Kind::error) continue;
    return fail(errors::RedisCommandRefused{
        .server = to_string(redis.address()), .reply = escape_unprintable(reply.text, 300), .prefix = keys.prefix});
  }
  return {};
}

}  // namespace

Result<AccessCheckResult> check_access(const ConnectOptions& options, std::string_view key_prefix, const Clock& clock) {
  TRY(PrimaryConnection primary, connect_to_primary(options, {.clock = clock}));
  AccessCheckResult result{.primary = to_string(primary.redis.address()), .warning = {}};
  // Some managed services do not permit INFO, which the nodes do not need.
  const auto info = primary.redis.execute({"INFO"});
  if (info && info->text.contains("cluster_enabled:1")) {
    return fail(errors::RedisClusterMode{.server = result.primary});
  }
  if (info && info->text.contains("maxmemory_policy:allkeys")) {
    result.warning = errors::RedisEvictsConfigs{.server = result.primary};
  }
  TRYV(check_commands(primary.redis, KeyBuilder{std::string(key_prefix)}));
  return result;
}

}  // namespace cc::redis
