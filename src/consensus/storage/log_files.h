// The log on disk: term and vote, entries in segments, and the reference to the newest snapshot. Why it is our own
// code: docs/decisions/0002.
//
// All calls are on the log thread, on one uv loop. After a failed append the owner closes the storage and opens a new
// one.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <uv.h>

#include "consensus/storage/disk_io.h"
#include "consensus/storage/entry.h"
#include "consensus/storage/log_folder.h"
#include "consensus/storage/metadata_files.h"
#include "consensus/storage/segment_files.h"

namespace cc::consensus {

class LogFiles {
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

  // requires: folder.prepare() was called
  LogFiles(uv_loop_t& loop, const LogFolder& folder, Owner& owner);
  LogFiles(const LogFiles&) = delete;
  ~LogFiles() = default;  // requires: Owner::storage_closed() was called

  // Writes the first entry of a new log. requires: there is no log
  Result<> bootstrap(const Members& members);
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
  Result<Loaded> load();  // first, and again after bootstrap(); before anything is written
  // Finishes the work that has begun, and drops the rest without a result. Owner::storage_closed() follows.
  void close();

  Result<> store(Term term, MemberId vote);  // on disk when it returns
  // Their bytes must stay valid until Owner::appended(). requires: !writing(), and there is an entry
  void append(std::vector<Entry> entries);
  // The next append() replaces the entries from `from` on. requires: !writing()
  void truncate(Index from);
  // Then removes entries, but not the last `keep` that the snapshot covers. With keep == 0 it replaces the whole log.
  // requires: !putting(); for keep == 0 also !writing(), and no append() until it is done
  void put_snapshot(const SnapshotPoint& point, std::string reference, unsigned keep);
  bool writing() const { return !entries_.empty(); }
  bool putting() const { return snapshot_.has_value(); }

  // Runs `work` on a thread of libuv, then `done` on the log thread. close() waits for it.
  void run(std::move_only_function<void()> work, std::move_only_function<void()> done);

  // Called each time before the loop waits: finishes close().
  void check();

 private:
  void advance();
  void close_open_segment();
  void allocate_spare();
  void write_entries();
  void end_append(Result<> how);
  void write_snapshot();
  Result<> explained(Result<> how, std::string_view doing) const;

  const LogFolder& folder_;
  Owner& owner_;
  DiskIo disk_;
  bool closing_ = false, close_reported_ = false;

  std::optional<OpenSegment> open_, spare_;
  unsigned allocated_ = 0;  // number of the newest of them
  bool allocating_ = false;
  bool open_is_busy_ = false;     // it is being written or closed
  std::optional<Error> failure_;  // the end of the log is unknown, so all further appends fail

  Index next_ = 1;  // index of entries_[0]
  bool truncates_ = false;
  std::vector<Entry> entries_;
  std::chrono::steady_clock::time_point began_{};  // when the current append() started

  std::optional<SnapshotRecord> snapshot_;
  unsigned keep_ = 0;
  bool snapshot_waits_ = false;
};

}  // namespace cc::consensus
