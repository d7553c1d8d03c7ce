// The representation of a release in Redis: two keys and a message.
#pragma once

#include "model/types.h"
#include "server/redis/keys.h"
#include "server/redis/redis.h"

namespace cc::redis {

// Replaces content and metadata; removes both for a tombstone.
void add_release(Redis& redis, const Keys& keys, const Release& release);
// Publishes {"key", "revision", "version", "deleted"} on the channel.
void add_message(Redis& redis, const Keys& keys, const Release& release);
// Publishes a message with an empty key: clients must read everything again.
void add_message_of_everything(Redis& redis, const Keys& keys, Revision revision);

}  // namespace cc::redis
