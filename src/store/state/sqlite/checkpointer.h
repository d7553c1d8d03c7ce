// Copies SQLite's write-ahead log back into the state's file, on a separate thread, so that applying commands does not
// wait for it.
//
// SQLite can reuse the write-ahead log from the beginning only after a complete copy. While commits follow each other
// quickly, the thread never completes one. So when the log is too long, the committing thread copies the rest itself.
// That is little, because the thread copies after each commit by then.
//
// A short log is faster, because the kernel reuses its pages in memory. But the committing thread copies one
// transaction each time, so the log has room for several.
#pragma once

#include <atomic>
#include <thread>

#include "base/mutex.h"
#include "base/system/file.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

class Checkpointer {
 public:
  // Pages of 4 KiB in the write-ahead log.
  struct Limits {
    int soft_limit_pages = 1'000;  // number of new pages after which the thread copies them
    // The committing thread copies after this number of pages; with large transactions after up to six times as many.
    int hard_limit_pages = 4'000;
  };
  // `writer`: the connection that commits; it no longer checkpoints by itself. Both must outlive this.
  Checkpointer(const Path& file, Database& writer) : Checkpointer(file, writer, Limits{}) {}
  Checkpointer(const Path& file, Database& writer, Limits limits);
  ~Checkpointer();  // waits for a running copy
  Checkpointer(const Checkpointer&) = delete;
  Checkpointer& operator=(const Checkpointer&) = delete;

  // Called by the writer's thread, right after a commit.
  void on_commit();

 private:
  void run();
  void checkpoint(sqlite3* connection);

  const Path& file_;
  Database& writer_;
  const Limits limits_;
  // Only used by the writer's thread:
  int wal_frames_ = 0;              // in the write-ahead log after the last commit
  int previous_wal_frames_ = 0;     // after the commit before
  int max_transaction_frames_ = 0;  // frames, since the write-ahead log was restarted
  int frames_at_request_ = 0;       // frames at the last request

  std::atomic<int> checkpointed_frames_ = 0;  // frames, as of the last copy
  TimedMutex checkpoint_mutex_;               // held while copying
  Mutex mutex_;
  CondVar wakeup_;
  bool checkpoint_requested_ GUARDED_BY(mutex_) = false;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;  // started when it is first needed
};

}  // namespace cc::state
