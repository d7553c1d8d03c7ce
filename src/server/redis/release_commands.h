// The representation of a release in Redis: two keys and a message.
#pragma once

#include "model/types.h"
#include "server/redis/connection.h"
#include "server/redis/key_builder.h"

namespace cc::redis {

// Replaces content and metadata; removes both for a tombstone.
void queue_release_write(Connection& redis, const KeyBuilder& key_builder, const Release& release);
// Publishes {"key", "revision", "version", "deleted"} on the channel.
void queue_change_message(Connection& redis, const KeyBuilder& key_builder, const Release& release);
// Publishes a message with an empty key: clients must read everything again.
void queue_resync_message(Connection& redis, const KeyBuilder& key_builder, Revision revision);

}  // namespace cc::redis
