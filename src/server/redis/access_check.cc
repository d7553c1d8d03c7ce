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
  redis.queue_command({"WATCH", key});
  TRYV(redis.execute({"MULTI"}));
  redis.queue_command({"GET", key});
  redis.queue_command({"HMGET", key, "a"});
  redis.queue_command({"SCAN", "0"});
  redis.queue_command({"SET", key, ""});
  redis.queue_command({"HSET", key, "a", ""});
  redis.queue_command({"INCRBY", key, "0"});
  redis.queue_command({"ZADD", key, "0", "a"});
  redis.queue_command({"ZRANGEBYSCORE", key, "0", "0"});
  redis.queue_command({"ZREMRANGEBYSCORE", key, "0", "0"});
  redis.queue_command({"PEXPIRE", key, "1"});
  redis.queue_command({"DEL", key});
  redis.queue_command({"UNLINK", key});
  redis.queue_command({"PUBLISH", channel, ""});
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
  AccessCheckResult result{.primary_endpoint = to_string(primary.connection.address()), .warning = {}};
  // Some managed services do not permit INFO, which the nodes do not need.
  const auto info = primary.connection.execute({"INFO"});
  if (info && info->text.contains("cluster_enabled:1")) {
    return fail(errors::RedisClusterMode{.server = result.primary_endpoint});
  }
  if (info && info->text.contains("maxmemory_policy:allkeys")) {
    result.warning = errors::RedisEvictsConfigs{.server = result.primary_endpoint};
  }
  TRYV(check_commands(primary.connection, KeyBuilder{std::string(key_prefix)}));
  return result;
}

}  // namespace cc::redis
