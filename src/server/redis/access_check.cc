#include "server/redis/access_check.h"

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/redis/errors.h"
#include "server/redis/keys.h"

namespace cc::redis {
namespace {

// Redis checks permissions, memory and replicas when it queues a command. The transaction is never executed.
Result<> check_commands(Redis& redis, const Keys& keys) {
  const std::string key = keys.filling(), channel = keys.changes();
  redis.add({"WATCH", key});
  TRYV(redis.ask({"MULTI"}));
  redis.add({"GET", key});
  redis.add({"HMGET", key, "a"});
  redis.add({"SCAN", "0"});
  redis.add({"SET", key, ""});
  redis.add({"HSET", key, "a", ""});
  redis.add({"INCRBY", key, "0"});
  redis.add({"ZADD", key, "0", "a"});
  redis.add({"ZRANGEBYSCORE", key, "0", "0"});
  redis.add({"ZREMRANGEBYSCORE", key, "0", "0"});
  redis.add({"PEXPIRE", key, "1"});
  redis.add({"DEL", key});
  redis.add({"UNLINK", key});
  redis.add({"PUBLISH", channel, ""});
  TRY(const std::vector<Reply> replies, redis.exchange());
  for (const Reply& reply : replies) {
    if (reply.kind != Reply::Kind::error) continue;
    return fail(errors::RedisCommandRefused{
        .server = to_string(redis.address()), .reply = printable(reply.text, 300), .prefix = keys.prefix});
  }
  return {};
}

}  // namespace

Result<CheckedAccess> check_access(const Servers& servers, std::string_view key_prefix, const Clock& clock) {
  TRY(PrimaryConnection primary, find_primary(servers, {.clock = clock}));
  CheckedAccess checked{.primary = to_string(primary.redis.address()), .warning = {}};
  // Some managed services do not permit INFO, which the nodes do not need.
  const auto info = primary.redis.ask({"INFO"});
  if (info && info->text.contains("cluster_enabled:1")) {
    return fail(errors::RedisClusterMode{.server = checked.primary});
  }
  if (info && info->text.contains("maxmemory_policy:allkeys")) {
    checked.warning = errors::RedisEvictsConfigs{.server = checked.primary};
  }
  TRYV(check_commands(primary.redis, Keys{std::string(key_prefix)}));
  return checked;
}

}  // namespace cc::redis
