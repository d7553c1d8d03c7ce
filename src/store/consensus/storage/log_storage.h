// What RaftNode needs from a disk: term and vote, entries, and the reference to the newest snapshot. LogFiles is the
// real one; the simulation has its own.
//
// All calls except probe() are on the log thread. After a failed append the owner closes the storage and opens a new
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
  // Called on the log thread, never from within a call to the storage other than check().
  class Owner {
   public:
    virtual ~Owner() = default;
    // The result of append(), and how long the write took.
    virtual void appended(Result<> how, std::chrono::nanoseconds took) = 0;
    virtual void snapshot_put(Result<> how) = 0;  // the result of put_snapshot()
    virtual void storage_closed() = 0;            // after close()
  };

  virtual ~LogStorage() = default;                   // requires: Owner::storage_closed() was called
  void set_owner(Owner& owner) { owner_ = &owner; }  // before any other call

  virtual MemberId member() const = 0;   // the member that this log belongs to
  virtual const Path& path() const = 0;  // for messages

  // Repairs what a crash left. Returns whether there is a log; corruption when its end is damaged.
  virtual Result<bool> prepare() = 0;
  // Writes the first entry of a new log. requires: there is no log
  virtual Result<> bootstrap(const Members& members) = 0;
  struct Stored {
    Term term = 0;
    MemberId vote = 0;
    SnapshotPoint snapshot;
    Index first = 1;            // index of entries[0]; at most snapshot.index + 1
    std::deque<Entry> entries;  // they continue the snapshot, and may overlap it
  };
  struct Loaded {
    Stored stored;
    std::string reference;  // the reference to the snapshot; empty if there is none
  };
  virtual Result<Loaded> load() = 0;  // after prepare(), and again after bootstrap(); before anything is written
  // Finishes the work that has begun, and drops the rest without a result. Owner::storage_closed() follows.
  virtual void close() = 0;

  virtual Result<> store(Term term, MemberId vote) = 0;  // on disk when it returns
  // An entry that is known to be committed, stored at the last change of members. 0: none.
  virtual Result<Index> committed() const = 0;
  virtual Result<> set_committed(Index index) = 0;  // on disk when it returns
  // Their bytes must stay valid until Owner::appended(). requires: !writing(), and there is an entry
  virtual void append(std::vector<Entry> entries) = 0;
  // The next append() replaces the entries from `from` on. requires: !writing()
  virtual void truncate(Index from) = 0;
  // Then removes entries, but not the last `keep` that the snapshot covers. With keep == 0 it replaces the whole log.
  // requires: !putting(); for keep == 0 also !writing(), and no append() until it is done
  virtual void put_snapshot(const SnapshotPoint& point, std::string reference, unsigned keep) = 0;
  virtual bool writing() const = 0;
  virtual bool putting() const = 0;

  // Runs `work` on another thread, then `done` on the log thread. close() waits for it.
  virtual void run(std::move_only_function<void()> work, std::move_only_function<void()> done) = 0;

  // Called in each turn of the loop: finishes close().
  virtual void check() = 0;

  // One small write with one sync, to a file that nothing reads: its duration measures the disk. Any thread; it blocks.
  virtual Result<> probe() const = 0;

 protected:
  Owner& owner() const { return *owner_; }

 private:
  Owner* owner_ = nullptr;
};

}  // namespace cc::consensus
