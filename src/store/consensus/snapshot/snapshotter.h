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
    // Returns true if this node is the leader and a recently seen member lacks entries up to `index` or is installing a
    // snapshot.
    virtual bool has_member_behind(Index index) const = 0;
  };

  // All references must outlive this object.
  Snapshotter(const Clock& clock, LogStorage& storage, SnapshotStore& store, const Options& options, Delegate& delegate)
      : clock_(clock), storage_(storage), store_(store), options_(options), delegate_(delegate) {}
  Snapshotter(const Snapshotter&) = delete;

  // --- events ---
  void on_loaded(SnapshotMetadata metadata, const SnapshotReference& reference);     // the snapshot of the log on disk
  void on_installed(SnapshotMetadata metadata, const SnapshotReference& reference);  // a snapshot from the leader
  void on_entry_applied(std::size_t bytes);
  // Records whether a member needs a copy of the state. The copy should include `last_index`, the current end of the
  // log.
  void set_peer_needs_snapshot(bool needed, Index last_index);
  void close() { closing_ = true; }  // a snapshot in progress is dropped

  // Returns true if a snapshot should be taken now. `force` ignores the size thresholds.
  bool is_due(Index applied_index, const MemberList& members, bool force) const;
  // Starts writing the current state, which `metadata` describes, in the background; does nothing if that is not
  // possible now. Only a completely written snapshot goes on to LogStorage::save_snapshot(), whose result must be
  // passed to finish().
  // requires: !is_busy() && !storage.is_saving_snapshot()
  void start(SnapshotMetadata metadata, bool force);
  struct SnapshotResult {
    SnapshotReference reference;
    Index compact_index = 0;  // entries up to here are not needed in memory any more
  };
  // Makes the pending snapshot latest(). Returns nullopt instead if `save_result` is an error, or after close().
  std::optional<SnapshotResult> finish(Result<> save_result);

  bool is_busy() const { return pending_ != nullptr; }
  const SnapshotMetadata& latest() const { return latest_; }
  // Returns false while latest() holds only the initial member list.
  bool has_snapshot() const { return latest_size_bytes_ != 0; }

 private:
  struct PendingSnapshot {
    std::unique_ptr<StateMachine::Snapshot> source;
    std::optional<Result<SnapshotReference>> write_result;  // Written by a worker thread.
    SnapshotMetadata metadata;
    std::uint64_t bytes_applied = 0;
    unsigned trailing_entries = 1;
    bool makes_copy = true;  // False for an in-place snapshot.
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
  std::uint64_t latest_size_bytes_ = 0;
  bool uses_live_state_file_ = false;    // the latest snapshot has no file
  std::deque<std::size_t> entry_sizes_;  // The sizes in bytes of the most recently applied entries.
  std::uint64_t bytes_applied_ = 0, bytes_at_snapshot_ = 0;
};

}  // namespace cc::consensus
