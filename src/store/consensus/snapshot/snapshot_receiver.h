// Receives a snapshot from the leader, for a node whose log or state is too old. One at a time; log thread only.
//
//   offered ─► fetched ─► verified ─► passed to raft-rs ─┬─► install() ─► finish()
//                                                        └─► drop(): raft-rs does not need it
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/log.h"
#include "store/consensus/snapshot/snapshot_store.h"
#include "store/consensus/storage/log_storage.h"

namespace cc::consensus {

class SnapshotReceiver {
 public:
  struct Offer {
    MemberId from = 0;
    std::string message;  // for raft-rs
  };
  struct Installed {
    SnapshotPoint point;
    SnapshotReference reference;
  };

  SnapshotReceiver(LogStorage& storage, SnapshotStore& store) : storage_(storage), store_(store) {}
  SnapshotReceiver(const SnapshotReceiver&) = delete;

  // Both require: !busy()
  void begin_without_file(Offer offer, const SnapshotReference& reference);
  // Returns the file to fetch it into; fetched() must follow. unavailable when the disk has no room for it.
  Result<Path> begin_fetch(Offer offer, const SnapshotReference& reference);
  // Verifies the file. After any error the snapshot is dropped, and the leader offers it again.
  void fetched(const Path& into, Result<> how);
  // Returns the offer once, when it may be passed to raft-rs.
  std::optional<Offer> take_verified();
  void drop();
  // Replaces the log by LogStorage::put_snapshot(); finish() must follow its end. internal when this is not the
  // snapshot that was fetched.
  Result<> install(SnapshotPoint point, const SnapshotReference& reference);
  Installed finish();  // requires: installing()
  void close() { closing_ = true; }

  bool busy() const { return current_.has_value(); }
  bool installing() const { return current_ && current_->point; }

 private:
  struct InProgress {
    std::optional<Offer> offer;  // until it is passed to raft-rs
    SnapshotReference reference;
    Path file;                           // the fetched file; empty: there is none
    Result<> verdict;                    // of the verification; written by a worker thread
    bool verified = false;               // it may be passed to raft-rs
    std::optional<SnapshotPoint> point;  // set while it is being written to the log
  };

  void verification_ended();

  LogStorage& storage_;
  SnapshotStore& store_;
  bool closing_ = false;
  std::optional<InProgress> current_;
};

}  // namespace cc::consensus
