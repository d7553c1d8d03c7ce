// The edge copy in Redis: a projection of all published configs. The leader writes it.
//
// It reads the changes after the position that is stored in Redis, and writes them together with the new position in
// one transaction, which succeeds only if the position is still the expected one. So each change is written once and
// in order, even if two nodes believe that they lead. No operation of the node waits for the copy, and its errors
// appear only in its status: the writer retries, and continues from the position that it finds then.
//
//   no position            Redis is new, or has lost its data: full copy (full_sync.h)
//   of another cluster     refused; nothing is written
//   ahead of this state, or of another history (the nodes were restored from a backup): full copy
//   behind                 continues from there, also when it is further behind than before: a replica without the last
//                          writes was promoted
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>

#include "base/async/event_notifier.h"
#include "base/clock.h"
#include "server/redis/key_builder.h"
#include "server/redis/position.h"
#include "server/redis/primary.h"
#include "server/redis/status_tracker.h"
#include "store/state/feed/change_feed.h"

namespace cc::redis {

class EdgeCopyWriter {
 public:
  // The source of the copy.
  struct Dependencies {
    Path state_file;
    EventNotifier& commit_notifier;  // notified after each commit to the state
    // Waits until the state has everything that any node may have written to Redis; false if that is not possible
    // now.
    std::function<bool()> wait_until_caught_up;
  };
  EdgeCopyWriter(ConnectOptions options, KeyBuilder key_builder, Dependencies dependencies,
                 StatusTracker& status_tracker, const Clock& clock);

  // Runs until `stop` is requested, and returns soon after that. `raft_term` must be greater than in earlier calls.
  void run(const std::stop_token& stop, std::uint64_t raft_term);

 private:
  // Returns after an error of the connection or of the data, and succeeds only after a stop request.
  Result<> write_loop(const std::stop_token& stop, std::uint64_t raft_term);
  Result<> wait_for_cluster_init(const std::stop_token& stop);
  Result<> refresh_position(Connection& redis, const std::stop_token& stop, std::uint64_t raft_term);
  Result<bool> matches_local_history(const EdgeCopyPosition& stored_position, const Deadline& deadline);
  // Returns whether there was something to write; then position_ is the new position.
  Result<bool> write_next_batch(Connection& redis, const std::stop_token& stop, std::uint64_t raft_term);
  Result<bool> write_batch(Connection& redis, const state::FeedBatch& batch, const EdgeCopyPosition& position);
  void record_batch(const state::FeedBatch& batch);

  ConnectOptions options_;
  KeyBuilder key_builder_;
  Dependencies dependencies_;
  StatusTracker& status_tracker_;
  const Clock& clock_;
  state::ChangeFeed feed_;
  EdgeCopyPosition position_;                     // the position in Redis, as last known
  std::uint64_t latest_release_id_ = 0;           // the latest release at the last batch
  std::optional<EdgeCopyPosition> max_position_;  // the latest position that this process has written or found
};

}  // namespace cc::redis
