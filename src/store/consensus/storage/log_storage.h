// The durable storage that RaftNode needs: term and vote, entries, and a reference to the latest snapshot.
// FileLogStorage implements it, and so does the simulation.
//
// Log thread only, except probe_disk(). Methods that return a Result block; the other writes complete through the
// Delegate. After a failed append the end of the log is unknown, so the owner must close the storage and open a new
// one.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/storage/entry.h"

namespace cc::consensus {

class LogStorage {
 public:
  // Called on the log thread, never from within a call to the storage other than poll().
  class Delegate {
   public:
    virtual ~Delegate() = default;
    // Reports the result and duration of append(). On success, the entries are durable.
    virtual void on_appended(Result<> result, std::chrono::nanoseconds elapsed) = 0;
    virtual void on_snapshot_saved(Result<> result) = 0;  // the result of save_snapshot()
    virtual void on_storage_closed() = 0;                 // after close()
  };

  virtual ~LogStorage() = default;  // requires: Delegate::on_storage_closed() was called
  void set_delegate(Delegate& delegate) { delegate_ = &delegate; }  // Must be called first.

  virtual MemberId member_id() const = 0;  // the member that this log belongs to
  virtual const Path& path() const = 0;    // For error messages.

  // Cleans up after a crash, and returns whether a log exists. Fails with `corruption` if the end of the log is
  // corrupt.
  virtual Result<bool> recover_if_exists() = 0;
  // Writes the first entry of a new log. No log may exist yet.
  virtual Result<> bootstrap(const MemberList& members) = 0;
  struct PersistentState {
    Term term = 0;
    MemberId voted_for = 0;
    SnapshotMetadata snapshot;
    Index first_index = 1;      // index of entries[0]; at most snapshot.index + 1
    std::deque<Entry> entries;  // they continue the snapshot, and may overlap it
  };
  struct LoadResult {
    PersistentState state;
    std::string encoded_snapshot_reference;  // SnapshotReference::encode(), or empty if there is no snapshot.
  };
  // Reads the whole log. Call after recover_if_exists(), and again after bootstrap(), before any other write.
  virtual Result<LoadResult> load() = 0;
  // Finishes the work in progress, and drops queued work without reporting a result. Delegate::on_storage_closed()
  // follows.
  virtual void close() = 0;

  virtual Result<> save_vote(Term term, MemberId voted_for) = 0;  // Durable on return.
  // Returns the commit index saved at the last membership change, or 0 if there is none.
  virtual Result<Index> read_commit_index() const = 0;
  virtual Result<> save_commit_index(Index index) = 0;  // Durable on return.
  // Starts appending `entries`, whose bytes must stay valid until Delegate::on_appended().
  // requires: !is_appending() && !entries.empty()
  virtual void append(std::vector<Entry> entries) = 0;
  // Makes the next append() replace all entries from `from_index` on.
  // requires: !is_appending()
  virtual void truncate(Index from_index) = 0;
  // Starts saving the snapshot's reference, then removes the entries that it covers, keeping at least the last
  // `trailing_entries`. If that is 0, the snapshot replaces the whole log, and no append() may overlap with it.
  // requires: !is_saving_snapshot()
  virtual void save_snapshot(const SnapshotMetadata& metadata, std::string encoded_reference,
                             unsigned trailing_entries) = 0;
  virtual bool is_appending() const = 0;
  virtual bool is_saving_snapshot() const = 0;

  // Runs `work` on another thread, then `on_done` on the log thread. close() waits for it.
  virtual void run_in_background(std::move_only_function<void()> work, std::move_only_function<void()> on_done) = 0;

  // Completes a pending close(). Call in every iteration of the event loop.
  virtual void poll() = 0;

  // Writes and syncs a small scratch file, so that the caller can measure the disk's latency. Blocks. May be called on
  // any thread.
  virtual Result<> probe_disk() const = 0;

 protected:
  Delegate& delegate() const { return *delegate_; }

 private:
  Delegate* delegate_ = nullptr;
};

}  // namespace cc::consensus
