// What RaftNode needs from a disk: term and vote, entries, and the reference to the latest snapshot. FileLogStorage is
// the real one; the simulation has its own.
//
// All calls except probe_disk() are on the log thread. After a failed append the owner closes the storage and opens a
// new one.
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
    // The result of append(), and how long the write took.
    virtual void on_appended(Result<> result, std::chrono::nanoseconds elapsed) = 0;
    virtual void on_snapshot_saved(Result<> result) = 0;  // the result of save_snapshot()
    virtual void on_storage_closed() = 0;                 // after close()
  };

  virtual ~LogStorage() = default;  // requires: Delegate::on_storage_closed() was called
  void set_delegate(Delegate& delegate) { delegate_ = &delegate; }  // before any other call

  virtual MemberId member_id() const = 0;  // the member that this log belongs to
  virtual const Path& path() const = 0;    // for messages

  // Repairs what a crash left. Returns whether there is a log; corruption when its end is corrupt.
  virtual Result<bool> recover() = 0;
  // Writes the first entry of a new log. requires: there is no log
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
    std::string snapshot_reference;  // the reference to the snapshot; empty if there is none
  };
  virtual Result<LoadResult> load() = 0;  // after recover(), and again after bootstrap(); before anything is written
  // Finishes the work that has begun, and drops the rest without a result. Delegate::on_storage_closed() follows.
  virtual void close() = 0;

  virtual Result<> save_vote(Term term, MemberId voted_for) = 0;  // on disk when it returns
  // An entry that is known to be committed, stored at the last change of members. 0: none.
  virtual Result<Index> read_commit_index() const = 0;
  virtual Result<> save_commit_index(Index index) = 0;  // on disk when it returns
  // Their bytes must stay valid until Delegate::on_appended(). requires: !is_appending(), and there is an entry
  virtual void append(std::vector<Entry> entries) = 0;
  // The next append() replaces the entries from `from_index` on. requires: !is_appending()
  virtual void truncate(Index from_index) = 0;
  // Then removes entries, but not the last `trailing_entries` that the snapshot covers. With keep == 0 it replaces the
  // whole log. requires: !is_saving_snapshot(); for keep == 0 also !is_appending(), and no append() until it is done
  virtual void save_snapshot(const SnapshotMetadata& metadata, std::string snapshot_reference,
                             unsigned trailing_entries) = 0;
  virtual bool is_appending() const = 0;
  virtual bool is_saving_snapshot() const = 0;

  // Runs `work` on another thread, then `on_done` on the log thread. close() waits for it.
  virtual void run_in_background(std::move_only_function<void()> work, std::move_only_function<void()> on_done) = 0;

  // Called in each turn of the loop: finishes close().
  virtual void poll() = 0;

  // One small write with one sync, to a file that nothing reads: its duration measures the disk. Any thread; it blocks.
  virtual Result<> probe_disk() const = 0;

 protected:
  Delegate& delegate() const { return *delegate_; }

 private:
  Delegate* delegate_ = nullptr;
};

}  // namespace cc::consensus
