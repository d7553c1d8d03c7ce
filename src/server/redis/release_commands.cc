#include "server/redis/release_commands.h"

#include <string>

#include <boost/json.hpp>

#include "base/text/text.h"

namespace cc::redis {
namespace {

void queue_change_message(Connection& redis, const KeyBuilder& key_builder, const boost::json::object& message) {
  redis.queue_command({"PUBLISH", key_builder.changes_channel(), boost::json::serialize(message)});
}

}  // namespace

void queue_release_write(Connection& redis, const KeyBuilder& key_builder, const Release& release) {
  if (release.load_error) return;  // An earlier content is better than none.
  const std::string content = key_builder.content_key(release.address_text),
                    meta = key_builder.meta_key(release.address_text);
  redis.queue_command({"DEL", content, meta});  // including changes by other clients
  if (release.deleted) return;
  redis.queue_command({"HSET", meta, "version", std::to_string(release.number), "revision",
                       std::to_string(release.revision), "format", to_string(release.format), "time",
                       format_timestamp(release.published_at), "author", release.author, "comment", release.comment});
  if (release.is_secret) {
    redis.queue_command({"HSET", meta, "secret", "true"});  // no checksums: they help to guess short secrets
    return;
  }
  redis.queue_command({"SET", content, release.content.unchecked_bytes()});
  redis.queue_command(
      {"HSET", meta, "md5", release.md5, "sha256", release.sha256, "size", std::to_string(release.content.size())});
}

void queue_change_message(Connection& redis, const KeyBuilder& key_builder, const Release& release) {
  boost::json::object message{{"key", release.address_text},
                              {"revision", release.revision},
                              {"version", release.number},
                              {"deleted", release.deleted}};
  if (release.is_secret) message["secret"] = true;
  queue_change_message(redis, key_builder, message);
}

void queue_resync_message(Connection& redis, const KeyBuilder& key_builder, Revision revision) {
  queue_change_message(redis, key_builder, {{"key", ""}, {"revision", revision}, {"version", 0}, {"deleted", false}});
}

}  // namespace cc::redis
