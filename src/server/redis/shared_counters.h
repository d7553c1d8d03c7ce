// Counters and notices that all nodes share through Redis. Thread-safe. Calls never block: they queue their data, and a
// background thread syncs five times a second. Data is dropped while its queue is full.
//
// While Redis is unreachable, each node knows only its own counts. Counts from that time are never sent, but notices
// are sent later.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "server/redis/key_builder.h"
#include "server/redis/primary.h"

namespace cc::redis {

// An entry of a list of notices, valid until `expires_at`.
struct Broadcast {
  std::string topic, subject;
  Timestamp expires_at;
};

class SharedCounters {
 public:
  // `max_ttl` is the maximum lifetime of a notice in the list.
  struct BroadcastTopicOptions {
    std::string name;
    std::chrono::milliseconds max_ttl;
  };
  // All callbacks run on the sync thread.
  struct Callbacks {
    std::function<void()> on_before_sync;                // lets the caller add counts that it collects elsewhere
    std::function<void(const Broadcast&)> on_broadcast;  // from any node, including this one; usually once
  };

  // Starts the sync thread. `clock` must outlive this object.
  SharedCounters(ConnectOptions options, KeyBuilder key_builder, std::vector<BroadcastTopicOptions> topics,
                 Callbacks callbacks, const Clock& clock);

  // Adds `amount` to a counter; an amount of 0 resets it. The counter expires `ttl` after the last increment or, with
  // `fixed_window`, after the first. If the sync succeeds, `on_total` receives the total across all nodes, on the sync
  // thread.
  void increment_counter(const std::string& name, std::uint64_t amount, std::chrono::milliseconds ttl,
                         bool fixed_window, std::function<void(std::uint64_t total)> on_total);
  // Resets the counter at the next sync. Increments by other nodes in the meantime may be lost.
  void reset_counter(const std::string& name);
  // Sends the notice to all nodes. Its list must be one of those passed to the constructor.
  void broadcast(Broadcast message);

 private:
  struct CounterUpdate {
    std::string name;
    std::uint64_t amount = 0;  // 0 resets the counter
    std::chrono::milliseconds ttl{};
    bool fixed_window = false;
    std::function<void(std::uint64_t)> on_total;
  };

  void run(const std::stop_token& stop);
  Result<> sync(const std::stop_token& stop);
  void queue_commands(Connection& redis, const CounterUpdate& update) const;
  void queue_commands(Connection& redis, const Broadcast& message) const;
  void dispatch_broadcasts(const BroadcastTopicOptions& list, const Reply& members);

  ConnectOptions options_;
  KeyBuilder key_builder_;
  std::vector<BroadcastTopicOptions> topics_;
  Callbacks callbacks_;
  const Clock& clock_;

  Mutex mutex_;
  std::vector<CounterUpdate> pending_updates_ GUARDED_BY(mutex_);
  std::vector<Broadcast> pending_broadcasts_ GUARDED_BY(mutex_);

  // Used only by the thread.
  std::optional<Connection> redis_;
  struct ListCursor {
    std::string min_score = "-inf";  // the time of the first announcement to read
    std::set<std::string> members;   // members at the last exchange
  };
  std::map<std::string, ListCursor> cursors_by_list_;
  std::jthread thread_;
};

}  // namespace cc::redis
