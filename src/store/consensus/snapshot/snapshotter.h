// Takes snapshots of this node's state machine: decides when one is due, writes it, and truncates the log on disk. Also
// knows the latest snapshot, wherever it came from. Log thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "base/clock.h"
#include "store/consensus/log.h"
#include "store/consensus/snapshot/snapshot_store.h"
#include "store/consensus/storage/log_storage.h"

namespace cc::consensus {

class Snapshotter {
 public:
  class Delegate {
   public:
    virtual ~Delegate() = default;
    virtual Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot() = 0;
    // This node leads, and a member that may return soon lacks entries up to `index`, or installs a snapshot.
    virtual bool has_lagging_member(Index index) const = 0;
  };

  Snapshotter(const Clock& clock, LogStorage& storage, SnapshotStore& store, const Options& options, Delegate& delegate)
      : clock_(clock), storage_(storage), store_(store), options_(options), delegate_(delegate) {}
  Snapshotter(const Snapshotter&) = delete;

  // --- events ---
  void on_loaded(SnapshotMetadata metadata, const SnapshotReference& reference);     // the snapshot of the log on disk
  void on_installed(SnapshotMetadata metadata, const SnapshotReference& reference);  // a snapshot from the leader
  void on_entry_applied(std::size_t bytes);
  // Whether a member needs a copy of the state. `last_index`: the last entry of the log.
  void set_copy_requested(bool requested, Index last_index);
  void close() { closing_ = true; }  // a snapshot in progress is dropped

  // `applied_index`: the last applied entry. `force`: by an operator, regardless of the size of the log.
  bool is_due(Index applied_index, const MemberList& members, bool force) const;
  // Starts to write the state at `metadata`, if that is possible now. Unless that fails, it is passed to
  // LogStorage::save_snapshot(), and finish() must get the result. requires: !is_busy(), and the storage is not
  // is_saving_snapshot()
  void start(SnapshotMetadata metadata, bool force);
  struct SnapshotResult {
    SnapshotReference reference;
    Index compact_index = 0;  // entries up to here are not needed in memory any more
  };
  // On success the snapshot is the latest.
  std::optional<SnapshotResult> finish(Result<> result);

  bool is_busy() const { return pending_ != nullptr; }
  const SnapshotMetadata& latest() const { return latest_; }
  bool has_snapshot() const {
    return latest_size_bytes_ != 0;
  }  // false while latest() is only the list of the initial members

 private:
  struct PendingSnapshot {
    std::unique_ptr<StateMachine::Snapshot> source;
    std::optional<Result<SnapshotReference>> write_result;  // by a worker thread
    SnapshotMetadata metadata;
    std::uint64_t bytes_applied = 0;
    unsigned trailing_entries = 1;
    bool makes_copy = true;  // false: the state stays in the machine's own file
  };
  struct CopyRequest {
    Index min_index = 0;
    SteadyTime requested_at{};
  };

  void on_written();
  bool should_copy(std::uint64_t bytes) const { return bytes <= options_.max_snapshot_copy_bytes; }
  bool is_copy_due(Index applied_index) const;
  bool should_retain_entries() const;
  std::uint64_t bytes_between_snapshots(const MemberList& members) const;
  unsigned trailing_entry_count() const;

  const Clock& clock_;
  LogStorage& storage_;
  SnapshotStore& store_;
  const Options& options_;
  Delegate& delegate_;
  bool closing_ = false;

  std::unique_ptr<PendingSnapshot> pending_;
  std::optional<CopyRequest> copy_request_;
  SnapshotMetadata latest_;
  std::uint64_t latest_size_bytes_ = 0;  // of the latest snapshot
  bool in_place_ = false;                // the latest snapshot has no file
  std::deque<std::size_t> entry_sizes_;  // of the entries that were applied last
  std::uint64_t bytes_applied_ = 0, bytes_at_snapshot_ = 0;
};

}  // namespace cc::consensus
