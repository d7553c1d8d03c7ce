// Takes snapshots of this node's state machine: decides when one is due, writes it, and truncates the log on disk. Also
// knows the newest snapshot, wherever it came from. Log thread only.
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

class SnapshotTaker {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot() = 0;
    // This node leads, and a member that may return soon lacks entries up to `index`, or installs a snapshot.
    virtual bool member_is_behind(Index index) const = 0;
  };

  SnapshotTaker(const Clock& clock, LogStorage& storage, SnapshotStore& store, const Options& options, Owner& owner)
      : clock_(clock), storage_(storage), store_(store), options_(options), owner_(owner) {}
  SnapshotTaker(const SnapshotTaker&) = delete;

  // --- events ---
  void loaded(SnapshotPoint point, const SnapshotReference& reference);     // the snapshot of the log on disk
  void installed(SnapshotPoint point, const SnapshotReference& reference);  // a snapshot from the leader
  void entry_applied(std::size_t bytes);
  // Whether a member needs a copy of the state. `last`: the last entry of the log.
  void set_copy_wanted(bool wanted, Index last);
  void close() { closing_ = true; }  // a snapshot in progress is dropped

  // `applied`: the last applied entry. `requested`: by an operator, regardless of the size of the log.
  bool is_due(Index applied, const Members& members, bool requested) const;
  // Starts to write the state at `point`, if that is possible now. Unless that fails, it is passed to
  // LogStorage::put_snapshot(), and end() must get the result. requires: !busy(), and the storage is not putting()
  void begin(SnapshotPoint point, bool requested);
  struct Taken {
    SnapshotReference reference;
    Index until = 0;  // entries up to here are not needed in memory any more
  };
  // On success the snapshot is the newest.
  std::optional<Taken> end(Result<> how);

  bool busy() const { return current_ != nullptr; }
  const SnapshotPoint& newest() const { return newest_; }
  bool has_snapshot() const { return size_ != 0; }  // false while newest() is only the list of the initial members

 private:
  struct InProgress {
    std::unique_ptr<StateMachine::Snapshot> source;
    std::optional<Result<SnapshotReference>> written;  // by a worker thread
    SnapshotPoint point;
    std::uint64_t bytes_applied = 0;
    unsigned keep = 1;
    bool copies = true;  // false: the state stays in the machine's own file
  };
  struct CopyWanted {
    Index from = 0;
    Mono since{};
  };

  void written();
  bool is_copied(std::uint64_t bytes) const { return bytes <= options_.copied_state; }
  bool copy_is_due(Index applied) const;
  bool others_need_entries() const;
  std::uint64_t bytes_between_snapshots(const Members& members) const;
  unsigned entries_worth_keeping() const;

  const Clock& clock_;
  LogStorage& storage_;
  SnapshotStore& store_;
  const Options& options_;
  Owner& owner_;
  bool closing_ = false;

  std::unique_ptr<InProgress> current_;
  std::optional<CopyWanted> copy_wanted_;
  SnapshotPoint newest_;
  std::uint64_t size_ = 0;               // of the newest snapshot
  bool in_place_ = false;                // the newest snapshot has no file
  std::deque<std::size_t> entry_sizes_;  // of the entries that were applied last
  std::uint64_t bytes_applied_ = 0, bytes_at_snapshot_ = 0;
};

}  // namespace cc::consensus
