#include "store/state/sqlite/checkpointer.h"

#include <pthread.h>
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include <sqlite3.h>

#include "base/log.h"
#include "base/mutex.h"
#include "base/system/thread_name.h"

namespace cc::state {
namespace {

const Logger kLog{"state"};

// A long-running reader of an old state prevents the reuse of the log, whichever thread copies.
constexpr auto kCheckpointTimeout = std::chrono::milliseconds(100);
constexpr int kMaxInlineCheckpointPages = 8'000;  // pages that the committing thread copies
constexpr int kTransactionsPerWal = 6;            // how many the write-ahead log should hold

}  // namespace

Checkpointer::Checkpointer(const Path& file, Database& writer, Limits limits)
    : file_(file), writer_(writer), limits_(limits) {
  sqlite3_wal_hook(
      writer.handle(),
      [](void* self, sqlite3*, const char*, int frames) {
        static_cast<Checkpointer*>(self)->wal_frames_ = frames;
        return SQLITE_OK;
      },
      this);
}

Checkpointer::~Checkpointer() {
  sqlite3_wal_hook(writer_.handle(), nullptr, nullptr);
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  wakeup_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void Checkpointer::on_commit() {
  const bool restarted = wal_frames_ < previous_wal_frames_;  // the write-ahead log is written from the beginning again
  if (restarted) checkpointed_frames_ = previous_wal_frames_ = max_transaction_frames_ = frames_at_request_ = 0;
  max_transaction_frames_ =
      std::max(max_transaction_frames_, wal_frames_ - std::exchange(previous_wal_frames_, wal_frames_));
  const int hard_limit_pages = std::max(
      limits_.hard_limit_pages, kTransactionsPerWal * std::min(max_transaction_frames_, limits_.hard_limit_pages));
  const bool near_limit =
      wal_frames_ >= hard_limit_pages - std::max(limits_.soft_limit_pages / 2, max_transaction_frames_);
  if (wal_frames_ - frames_at_request_ < limits_.soft_limit_pages && !near_limit) return;
  frames_at_request_ = wal_frames_;
  // Copy inline only if little is left. After a long read or a large import it takes seconds, and this thread also
  // sends the Raft heartbeats.
  if (wal_frames_ >= hard_limit_pages && wal_frames_ - checkpointed_frames_ <= kMaxInlineCheckpointPages) {
    if (const TimedMutexLock checkpoint_lock(checkpoint_mutex_, kCheckpointTimeout); checkpoint_lock)
      checkpoint(writer_.handle());
    return;
  }
  {
    const MutexLock lock(mutex_);
    checkpoint_requested_ = true;
  }
  wakeup_.notify_one();
  if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
}

void Checkpointer::run() {
  sigset_t signals;
  sigfillset(&signals);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  set_thread_name("cc-checkpoint");
  try {
    const Database database(file_, Database::OpenMode::checkpoint);
    for (MutexLock lock(mutex_);;) {
      wakeup_.wait(lock, [&]() REQUIRES(mutex_) { return checkpoint_requested_ || stopping_; });
      if (stopping_) return;
      checkpoint_requested_ = false;
      lock.unlock();
      {
        const TimedMutexLock checkpoint_lock(checkpoint_mutex_);
        checkpoint(database.handle());
      }
      lock.lock();
    }
  } catch (const SQLite::Exception& failure) {
    // Then only the writer checkpoints.
    kLog.warn("cannot run the checkpoint thread", {{"error", sqlite_exception_to_error(failure, file_)}});
  }
}

void Checkpointer::checkpoint(sqlite3* connection) {
  int copied = 0;
  const int outcome = sqlite3_wal_checkpoint_v2(connection, "main", SQLITE_CHECKPOINT_PASSIVE, nullptr, &copied);
  if (outcome == SQLITE_OK) checkpointed_frames_ = copied;
  if (outcome == SQLITE_OK || outcome == SQLITE_BUSY) return;
  const SQLite::Exception failure(sqlite3_errmsg(connection), outcome);
  kLog.warn("cannot checkpoint the state; will retry after the next changes",
            {{"error", sqlite_exception_to_error(failure, file_)}});
}

}  // namespace cc::state
