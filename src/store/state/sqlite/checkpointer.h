// Checkpoints SQLite's write-ahead log (WAL) on a background thread, so that applying commands does not wait for it.
//
// SQLite can restart the WAL only after a complete checkpoint, which the background thread never achieves while commits
// keep arriving. So when the WAL gets too long, the committing thread finishes the checkpoint itself. Little is left to
// copy, because by then the background thread runs after every commit.
//
// A short WAL is faster, because the kernel reuses its cached pages. But each restart makes the committing thread copy
// one transaction, so the WAL is sized to hold several.
#pragma once

#include <atomic>
#include <thread>

#include "base/mutex.h"
#include "base/system/file.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// Owned by the thread that uses the writing connection.
class Checkpointer {
 public:
  // Limits on the WAL, in pages of 4 KiB.
  struct Limits {
    int soft_limit_pages = 1'000;  // this many new pages trigger a background checkpoint
    // At this size the committing thread checkpoints. Large transactions raise the limit by up to six times.
    int hard_limit_pages = 4'000;
  };
  // Takes over checkpointing from `writer`, the connection that commits. `file` and `writer` must outlive this object.
  Checkpointer(const Path& file, Database& writer) : Checkpointer(file, writer, Limits{}) {}
  Checkpointer(const Path& file, Database& writer, Limits limits);
  ~Checkpointer();  // waits for a running checkpoint
  Checkpointer(const Checkpointer&) = delete;
  Checkpointer& operator=(const Checkpointer&) = delete;

  // Call right after each commit. May block to finish a checkpoint.
  void on_commit();

 private:
  void run();
  void checkpoint(sqlite3* connection);

  const Path& file_;
  Database& writer_;
  const Limits limits_;
  // Only used by the writer's thread:
  int wal_frames_ = 0;              // WAL size after the last commit
  int previous_wal_frames_ = 0;     // WAL size after the commit before that
  int max_transaction_frames_ = 0;  // largest transaction since the WAL restarted
  int frames_at_request_ = 0;       // WAL size when a checkpoint was last requested

  std::atomic<int> checkpointed_frames_ = 0;  // as of the last checkpoint
  TimedMutex checkpoint_mutex_;               // held during a checkpoint
  Mutex mutex_;
  CondVar wakeup_;
  bool checkpoint_requested_ GUARDED_BY(mutex_) = false;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;  // started when it is first needed
};

}  // namespace cc::state
