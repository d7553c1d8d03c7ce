// Writes the change feed of the state to the archive. Runs on the leader only. Continues at the position in the
// archive, and catches up after the database was not available.
#pragma once

#include <atomic>
#include <stop_token>
#include <string>

#include "base/async/event_notifier.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "server/archive/batch_writer.h"
#include "server/archive/connection_pool.h"
#include "server/archive/server_monitor.h"
#include "store/state/feed/change_feed.h"

namespace cc::archive {

class ArchiveWriter {
 public:
  // `commit_notifier` must be notified after each commit to the state. All references must outlive this object.
  ArchiveWriter(ConnectionPool& pool, ServerMonitor& server_monitor, Path state_file, EventNotifier& commit_notifier,
                const Clock& clock);

  // Writes batches until `stop` is requested, retrying errors with backoff. Only one thread may call it at a time.
  void run(const std::stop_token& stop);

  struct Status {
    bool running = false;
    std::string last_error;
    std::optional<ArchivePosition> position;
    std::uint64_t batch_count = 0, error_count = 0, position_regression_count = 0;
  };
  Status status() const;  // thread-safe

 private:
  // Whether there is more to write, or another node has written.
  enum class BatchResult { has_more, caught_up, position_changed };

  void wait_for_cluster_init(const std::stop_token& stop);
  // Returns after an error, or after another node has changed the archive. Then call it again.
  Result<> write_loop(const std::stop_token& stop);
  Result<> migrate_schema(std::size_t server_index, const std::stop_token& stop);
  Result<ArchivePosition> start_writing(Connection& connection);
  Result<BatchResult> write_batch(std::size_t server_index, ArchivePosition& position, const std::stop_token& stop);
  Result<bool> is_archive_unchanged(std::size_t server_index, const ArchivePosition& position,
                                    const std::stop_token& stop);
  void record_position(const ArchivePosition& position);

  ConnectionPool& pool_;
  ServerMonitor& server_monitor_;
  state::ChangeFeed feed_;
  EventNotifier& commit_notifier_;
  const Clock& clock_;
  BatchWriter batch_writer_;
  state::FeedReadOptions read_options_;
  std::uint64_t latest_release_id_ = 0;  // the latest release at the last batch
  bool hierarchy_written_ = false;       // since run() was called
  state::FeedPosition max_position_;     // the latest position that this node has seen
  mutable Mutex mutex_;
  Status status_ GUARDED_BY(mutex_);
};

}  // namespace cc::archive
