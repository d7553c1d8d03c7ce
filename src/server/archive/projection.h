// Writes the change feed of the state to the archive. Runs on the leader only. Continues at the position in the
// archive, and catches up after the database was not available.
#pragma once

#include <atomic>
#include <mutex>
#include <stop_token>
#include <string>

#include "base/async/event_notifier.h"
#include "base/clock.h"
#include "server/archive/pool.h"
#include "server/archive/servers.h"
#include "server/archive/writer.h"
#include "store/state/feed/projection_feed.h"

namespace cc::archive {

class Projection {
 public:
  // `committed` is notified after each commit to the state.
  Projection(Pool& pool, Servers& servers, Path state_file, EventNotifier& committed, const Clock& clock);

  // Runs until `stop` is requested, and returns soon after that. One thread at a time.
  void run(const std::stop_token& stop);

  // Thread-safe.
  struct Status {
    bool running = false;
    std::string error;
    std::optional<Position> position;
    std::uint64_t batches = 0, errors = 0, went_back = 0;
  };
  Status status() const;

 private:
  // Whether there is more to write, or another node has written.
  enum class Step { more, all, position_changed };

  void wait_for_cluster(const std::stop_token& stop);
  // Returns after an error, or after another node has changed the archive. Then call it again.
  Result<> write_all(const std::stop_token& stop);
  Result<> migrate_schema(std::size_t server, const std::stop_token& stop);
  Result<Position> begin(Connection& connection);
  Result<Step> write_some(std::size_t server, Position& position, const std::stop_token& stop);
  Result<> check_history(const Position& position, const state::FeedBatch& batch) const;
  Result<bool> check_server(std::size_t server, const Position& position, const std::stop_token& stop);
  void note(const Position& position);
  void note_batch();

  Pool& pool_;
  Servers& servers_;
  state::ChangeFeed feed_;
  EventNotifier& committed_;
  const Clock& clock_;
  Writer writer_;
  state::FeedLimits limits_;
  std::uint64_t newest_ = 0;        // the newest release at the last batch
  bool hierarchy_written_ = false;  // since run() was called
  state::FeedPosition highest_;     // the newest position that this node has seen
  mutable std::mutex mutex_;
  Status status_;  // guarded by mutex_
};

}  // namespace cc::archive
