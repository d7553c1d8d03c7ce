#include "server/redis/shared_counters.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/async/backoff.h"
#include "base/async/interruptible_sleep.h"
#include "base/mutex.h"
#include "base/system/thread_name.h"
#include "base/text/text.h"
#include "server/redis/logger.h"

namespace cc::redis {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr milliseconds kCounterSyncInterval = 200ms;
constexpr milliseconds kCounterSyncTimeout = 1s;
// Each read of a list starts this long before its latest entry, because the clocks of the nodes differ.
constexpr std::int64_t kOverlapMs = 60'000;
// The limit for counts and notices while Redis is slow or not available.
constexpr std::size_t kMaxPending = 10'000;

std::int64_t to_epoch_ms(Timestamp time) {
  return time.time_since_epoch().count();
}

}  // namespace

SharedCounters::SharedCounters(ConnectOptions options, KeyBuilder key_builder,
                               std::vector<BroadcastTopicOptions> topics, Callbacks callbacks, const Clock& clock)
    : options_(std::move(options)),
      key_builder_(std::move(key_builder)),
      topics_(std::move(topics)),
      callbacks_(std::move(callbacks)),
      clock_(clock),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

void SharedCounters::increment_counter(const std::string& name, std::uint64_t amount, milliseconds ttl,
                                       bool fixed_window, std::function<void(std::uint64_t)> on_total) {
  const MutexLock lock(mutex_);
  if (pending_updates_.size() >= kMaxPending) return;
  pending_updates_.push_back(
      {.name = name, .amount = amount, .ttl = ttl, .fixed_window = fixed_window, .on_total = std::move(on_total)});
}

void SharedCounters::reset_counter(const std::string& name) {
  increment_counter(name, 0, {}, false, {});
}

void SharedCounters::broadcast(Broadcast message) {
  const MutexLock lock(mutex_);
  if (pending_broadcasts_.size() < kMaxPending) pending_broadcasts_.push_back(std::move(message));
}

void SharedCounters::run(const std::stop_token& stop) {
  set_thread_name("cc-edge-count");
  Backoff backoff;
  for (bool was_failing = false; !stop.stop_requested(); interruptible_sleep(kCounterSyncInterval, stop)) {
    if (callbacks_.on_before_sync) callbacks_.on_before_sync();
    const auto synced = sync(stop);
    if (stop.stop_requested()) return;
    if (synced && was_failing) kLog.info("shared counters work again");
    if (!synced && !was_failing)
      kLog.warn("Redis is not available: each node uses its own counters", {{"reason", synced.error().message}});
    was_failing = !synced;
    if (synced) {
      backoff.reset();
    } else {
      redis_.reset();
      backoff.sleep(stop);
    }
  }
}

Result<> SharedCounters::sync(const std::stop_token& stop) {
  std::vector<CounterUpdate> updates;
  std::vector<Broadcast> notices;
  {
    const MutexLock lock(mutex_);
    updates.swap(pending_updates_);
    notices = pending_broadcasts_;
  }
  if (!redis_) {
    TRY(PrimaryConnection found,
        connect_to_primary(options_, {.clock = clock_, .stop = stop, .duration = kCounterSyncTimeout}));
    redis_ = std::move(found.connection);
  }
  for (const CounterUpdate& update : updates)
    queue_commands(*redis_, update);
  for (const Broadcast& message : notices)
    queue_commands(*redis_, message);
  for (const BroadcastTopicOptions& list : topics_)
    redis_->queue_command({"ZRANGEBYSCORE", key_builder_.broadcast_topic_key(list.name),
                           cursors_by_list_[list.name].min_score, "+inf", "WITHSCORES"});
  TRY(const auto replies, redis_->execute_pipeline());
  for (const Reply& reply : replies) {
    if (reply.kind == Reply::Kind::error) return fail(Code::unavailable, escape_unprintable(reply.text, 300));
  }
  {
    const MutexLock lock(mutex_);
    pending_broadcasts_.erase(pending_broadcasts_.begin(),
                              pending_broadcasts_.begin() + static_cast<std::ptrdiff_t>(notices.size()));
  }
  for (std::size_t i = 0; i < updates.size(); ++i) {
    if (updates[i].on_total)
      updates[i].on_total(static_cast<std::uint64_t>(std::max<std::int64_t>(replies[2 * i].integer, 0)));
  }
  for (std::size_t i = 0; i < topics_.size(); ++i)
    dispatch_broadcasts(topics_[i], replies[replies.size() - topics_.size() + i]);
  return {};
}

// Always adds two commands.
void SharedCounters::queue_commands(Connection& redis, const CounterUpdate& update) const {
  const std::string key = key_builder_.counter_key(update.name);
  if (update.amount == 0) {
    redis.queue_command({"DEL", key});
    redis.queue_command({"PING"});
    return;
  }
  redis.queue_command({"INCRBY", key, std::to_string(update.amount)});
  const std::string ttl = std::to_string(update.ttl.count());
  if (update.fixed_window) {
    redis.queue_command({"PEXPIRE", key, ttl, "NX"});
  } else {
    redis.queue_command({"PEXPIRE", key, ttl});
  }
}

// Also removes expired entries of the list.
void SharedCounters::queue_commands(Connection& redis, const Broadcast& message) const {
  const auto list = std::ranges::find(topics_, message.topic, &BroadcastTopicOptions::name);
  if (list == topics_.end()) return;
  const std::string key = key_builder_.broadcast_topic_key(message.topic);
  const std::int64_t now = to_epoch_ms(clock_.wall_time());
  redis.queue_command(
      {"ZADD", key, "NX", std::to_string(now), fmt::format("{} {}", message.subject, to_epoch_ms(message.expires_at))});
  redis.queue_command({"ZREMRANGEBYSCORE", key, "-inf", fmt::format("({}", now - list->max_ttl.count() - kOverlapMs)});
  redis.queue_command({"PEXPIRE", key, std::to_string(list->max_ttl.count() + kOverlapMs)});
}

// `members` holds pairs of "<subject> <expires_at>" and the time of the broadcast, oldest first.
void SharedCounters::dispatch_broadcasts(const BroadcastTopicOptions& list, const Reply& members) {
  ListCursor& cursor = cursors_by_list_[list.name];
  std::set<std::string> now;
  for (std::size_t i = 0; i + 1 < members.elements.size(); i += 2) {
    const std::string& member = members.elements[i].text;
    now.insert(member);
    if (cursor.members.contains(member)) continue;
    const std::size_t space = member.rfind(' ');
    const auto expires_at = parse_uint(std::string_view(member).substr(space + 1), "until");
    if (space == std::string::npos || !expires_at) continue;
    callbacks_.on_broadcast({.topic = list.name,
                             .subject = member.substr(0, space),
                             .expires_at = Timestamp(milliseconds(static_cast<std::int64_t>(*expires_at)))});
  }
  cursor.members = std::move(now);
  if (members.elements.empty()) return;
  const auto latest = parse_uint(members.elements.back().text, "when");
  if (latest) cursor.min_score = std::to_string(static_cast<std::int64_t>(*latest) - kOverlapMs);
}

}  // namespace cc::redis
