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
#include "server/redis/keys.h"
#include "server/redis/position.h"
#include "server/redis/primary.h"
#include "server/redis/status.h"
#include "store/state/feed/projection_feed.h"

namespace cc::redis {

class CopyWriter {
 public:
  // The source of the copy.
  struct Source {
    Path state_file;
    EventNotifier& committed;  // notified after each commit to the state
    // Waits until the state has everything that any node may have written to Redis; false if that is not possible
    // now.
    std::function<bool()> catch_up;
  };
  CopyWriter(Servers servers, Keys keys, Source source, Status& status, const Clock& clock);

  // Runs until `stop` is requested, and returns soon after that. `term` must be greater than in earlier calls.
  void run(const std::stop_token& stop, std::uint64_t term);

 private:
  // Returns after an error of the connection or of the data.
  Result<> follow(const std::stop_token& stop, std::uint64_t term);
  Result<> wait_for_cluster(const std::stop_token& stop);
  Result<> look(Redis& redis, const std::stop_token& stop, std::uint64_t term);
  Result<> accept(Redis& redis, const MaybePosition& found, const std::stop_token& stop, std::uint64_t term);
  Result<bool> is_of_this_history(const Position& found, const Deadline& until);
  // Returns whether there was something to write; then at_ is the new position.
  Result<bool> write_next(Redis& redis, const std::stop_token& stop, std::uint64_t term);
  Result<bool> write(Redis& redis, const state::FeedBatch& batch, const Position& position);
  void report_written(const state::FeedBatch& batch);

  Servers servers_;
  Keys keys_;
  Source source_;
  Status& status_;
  const Clock& clock_;
  state::ChangeFeed feed_;
  Position at_;                      // the position in Redis, as last known
  std::uint64_t newest_ = 0;         // the newest release at the last batch
  std::optional<Position> reached_;  // the latest position that this process has written or found
};

}  // namespace cc::redis
