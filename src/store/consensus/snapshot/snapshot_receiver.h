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
    std::string raft_message;  // The original message, to be passed to raft-rs.
  };
  struct InstalledSnapshot {
    SnapshotMetadata metadata;
    SnapshotReference reference;
  };

  // Both references must outlive this object.
  SnapshotReceiver(LogStorage& storage, SnapshotStore& store) : storage_(storage), store_(store) {}
  SnapshotReceiver(const SnapshotReceiver&) = delete;

  // Starts a transfer that needs no file, so its offer counts as verified.
  // requires: !is_busy()
  void accept_metadata_only_offer(Offer offer, const SnapshotReference& reference);
  // Starts a transfer, and returns the path to download to. on_fetched() must follow. Fails with `unavailable` if there
  // is not enough disk space.
  // requires: !is_busy()
  Result<Path> start_fetch(Offer offer, const SnapshotReference& reference);
  // Verifies the file in the background. After any error the transfer is dropped, which is safe because the leader
  // repeats its offer.
  void on_fetched(const Path& destination, Result<> result);
  // Returns the offer exactly once, after verification. Otherwise returns nullopt.
  std::optional<Offer> take_verified_offer();
  void abort_transfer();
  // Starts replacing the log, using LogStorage::save_snapshot(). Call finish_install() when that completes. Fails with
  // `internal` if this is not the snapshot that was fetched.
  Result<> install(SnapshotMetadata metadata, const SnapshotReference& reference);
  InstalledSnapshot finish_install();  // requires: is_installing()
  void close() { closing_ = true; }

  bool is_busy() const { return transfer_.has_value(); }
  bool is_installing() const { return transfer_ && transfer_->metadata; }

 private:
  struct Transfer {
    std::optional<Offer> offer;  // until it is passed to raft-rs
    SnapshotReference reference;
    Path file;               // Empty if no file is needed.
    Result<> verify_result;  // Written by a worker thread.
    bool verified = false;
    std::optional<SnapshotMetadata> metadata;  // set while it is being written to the log
  };

  void on_verified();

  LogStorage& storage_;
  SnapshotStore& store_;
  bool closing_ = false;
  std::optional<Transfer> transfer_;
};

}  // namespace cc::consensus
