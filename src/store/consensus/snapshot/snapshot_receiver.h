// Receives a snapshot from the leader, for a node whose log or state is too old. One at a time; log thread only.
//
//   offered ─► fetched ─► verified ─► passed to raft-rs ─┬─► install() ─► finish_install()
//                                                        └─► abort_transfer(): raft-rs does not need it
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
    MemberId sender = 0;
    std::string message;  // for raft-rs
  };
  struct InstalledSnapshot {
    SnapshotMetadata metadata;
    SnapshotReference reference;
  };

  SnapshotReceiver(LogStorage& storage, SnapshotStore& store) : storage_(storage), store_(store) {}
  SnapshotReceiver(const SnapshotReceiver&) = delete;

  // Both require: !is_busy()
  void start_without_file(Offer offer, const SnapshotReference& reference);
  // Returns the file to fetch it into; on_fetched() must follow. unavailable when the disk has no room for it.
  Result<Path> start_fetch(Offer offer, const SnapshotReference& reference);
  // Verifies the file. After any error the snapshot is dropped, and the leader offers it again.
  void on_fetched(const Path& destination, Result<> result);
  // Returns the offer once, when it may be passed to raft-rs.
  std::optional<Offer> take_verified_offer();
  void abort_transfer();
  // Replaces the log by LogStorage::save_snapshot(); finish_install() must follow its end. internal when this is not
  // the snapshot that was fetched.
  Result<> install(SnapshotMetadata metadata, const SnapshotReference& reference);
  InstalledSnapshot finish_install();  // requires: is_installing()
  void close() { closing_ = true; }

  bool is_busy() const { return transfer_.has_value(); }
  bool is_installing() const { return transfer_ && transfer_->metadata; }

 private:
  struct Transfer {
    std::optional<Offer> offer;  // until it is passed to raft-rs
    SnapshotReference reference;
    Path file;                                 // the fetched file; empty: there is none
    Result<> verify_result;                    // of the verification; written by a worker thread
    bool verified = false;                     // it may be passed to raft-rs
    std::optional<SnapshotMetadata> metadata;  // set while it is being written to the log
  };

  void on_verified();

  LogStorage& storage_;
  SnapshotStore& store_;
  bool closing_ = false;
  std::optional<Transfer> transfer_;
};

}  // namespace cc::consensus
