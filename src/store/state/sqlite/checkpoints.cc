#include "store/state/sqlite/checkpoints.h"

#include <pthread.h>
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include <sqlite3.h>

#include "base/log.h"

namespace cc::state {
namespace {

const Logger kLog{"state"};

// A long-running reader of an old state prevents the reuse of the log, whichever thread copies.
constexpr auto kCheckpointTimeout = std::chrono::milliseconds(100);
constexpr int kLargestRest = 8'000;  // pages that the committing thread copies
constexpr int kTransactions = 6;     // for which the write-ahead log has room

}  // namespace

Checkpoints::Checkpoints(const Path& file, Database& writer, Limits limits)
    : file_(file), writer_(writer), limits_(limits) {
  sqlite3_wal_hook(
      writer.handle(),
      [](void* self, sqlite3*, const char*, int frames) {
        static_cast<Checkpoints*>(self)->frames_ = frames;
        return SQLITE_OK;
      },
      this);
}

Checkpoints::~Checkpoints() {
  sqlite3_wal_hook(writer_.handle(), nullptr, nullptr);
  {
    const std::lock_guard lock(mutex_);
    over_ = true;
  }
  wanted_or_over_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void Checkpoints::committed() {
  const bool restarted = frames_ < frames_before_;  // the write-ahead log is written from the beginning again
  if (restarted) copied_ = frames_before_ = largest_transaction_ = wanted_at_ = 0;
  largest_transaction_ = std::max(largest_transaction_, frames_ - std::exchange(frames_before_, frames_));
  const int too_many = std::max(limits_.too_many, kTransactions * std::min(largest_transaction_, limits_.too_many));
  const bool nearly = frames_ >= too_many - std::max(limits_.copied_from / 2, largest_transaction_);
  if (frames_ - wanted_at_ < limits_.copied_from && !nearly) return;
  wanted_at_ = frames_;
  // After a long reader or a large import, copying takes seconds, and this thread also sends the heartbeats.
  if (frames_ >= too_many && frames_ - copied_ <= kLargestRest) {
    if (const std::unique_lock alone(copying_, kCheckpointTimeout); alone) copy(writer_.handle());
    return;
  }
  {
    const std::lock_guard lock(mutex_);
    wanted_ = true;
  }
  wanted_or_over_.notify_one();
  if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
}

void Checkpoints::run() {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, nullptr);
  pthread_setname_np(pthread_self(), "cc-checkpoint");
  try {
    const Database database(file_, Database::Access::checkpoint);
    for (std::unique_lock lock(mutex_);;) {
      wanted_or_over_.wait(lock, [&] { return wanted_ || over_; });
      if (over_) return;
      wanted_ = false;
      lock.unlock();
      {
        const std::lock_guard alone(copying_);
        copy(database.handle());
      }
      lock.lock();
    }
  } catch (const SQLite::Exception& failure) {
    // Then only the writer checkpoints.
    kLog.warn("cannot run the checkpoint thread", {{"error", error_of(failure, file_)}});
  }
}

void Checkpoints::copy(sqlite3* connection) {
  int copied = 0;
  const int outcome = sqlite3_wal_checkpoint_v2(connection, "main", SQLITE_CHECKPOINT_PASSIVE, nullptr, &copied);
  if (outcome == SQLITE_OK) copied_ = copied;
  if (outcome == SQLITE_OK || outcome == SQLITE_BUSY) return;
  const SQLite::Exception failure(sqlite3_errmsg(connection), outcome);
  kLog.warn("cannot checkpoint the state; will retry after the next changes", {{"error", error_of(failure, file_)}});
}

}  // namespace cc::state
