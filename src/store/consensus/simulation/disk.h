// The data directory of a simulated node, and the log storage, snapshot store and state machine built on it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/consensus/simulation/history.h"
#include "store/consensus/simulation/world.h"
#include "store/consensus/snapshot/snapshot_store.h"
#include "store/consensus/storage/log_storage.h"

namespace cc::consensus::simulation {

// The data that survives a crash.
struct Disk {
  NodeId node;
  MemberId member_id = 0;
  LogStorage::PersistentState log;
  std::string encoded_snapshot_reference;
  Index commit_index = 0;
  bool log_compacted = false;                     // the latest snapshot has removed entries
  std::map<std::string, AppliedState> snapshots;  // by the name of the file
  AppliedState state, synced_state;               // The state machine's file. A power failure leaves either one.

  struct Faults {
    std::uint64_t slowdown_factor = 1;     // Multiplies the random part of each write's duration.
    std::uint64_t sync_delay_steps = 0;    // Added to each log write.
    std::uint64_t commit_delay_steps = 0;  // The duration of each state machine commit.
    bool fail_next_write = false;          // Fails the next append.
    bool fail_all_writes = false;          // Fails all log writes.
  } faults;
  std::uint64_t hangs_until_step = 0;  // no write of the log ends before this step

  Index last_index() const { return log.first_index + log.entries.size() - 1; }
};

// Jobs scheduled to run at a later step.
class JobQueue {
 public:
  void schedule(std::uint64_t due_step, std::move_only_function<void()> job);
  bool has_due_job(std::uint64_t step) const { return next_due_step_ <= step; }
  void run_due(std::uint64_t step);
  bool empty() const { return jobs_.empty(); }

 private:
  std::multimap<std::uint64_t, std::move_only_function<void()>> jobs_;
  std::uint64_t next_due_step_ = UINT64_MAX;
};

// Behaves like FileLogStorage, and throws InvariantViolation if the caller breaks LogStorage's preconditions.
class SimulatedLogStorage final : public LogStorage {
 public:
  // `live_instance` points to this object while it exists.
  SimulatedLogStorage(World& world, SimulatedClock& clock, Disk& disk, SimulatedLogStorage*& live_instance)
      : world_(world), clock_(clock), disk_(disk), live_instance_(live_instance = this) {}
  ~SimulatedLogStorage() override { live_instance_ = nullptr; }

  MemberId member_id() const override { return disk_.member_id; }
  const Path& path() const override { return path_; }
  Result<bool> recover_if_exists() override { return disk_.last_index() > 0; }
  Result<> bootstrap(const MemberList& members) override;
  Result<LoadResult> load() override;
  void close() override { closing_ = true; }
  Result<> save_vote(Term term, MemberId voted_for) override;
  Result<Index> read_commit_index() const override {
    return world_.durability.persists_commit_index ? disk_.commit_index : 0;
  }
  Result<> save_commit_index(Index index) override;
  void append(std::vector<Entry> entries) override;
  void truncate(Index from_index) override;
  void save_snapshot(const SnapshotMetadata& metadata, std::string encoded_reference,
                     unsigned trailing_entries) override;
  bool is_appending() const override { return writing_; }
  bool is_saving_snapshot() const override { return snapshot_.has_value(); }
  void run_in_background(std::move_only_function<void()> work, std::move_only_function<void()> on_done) override;
  Result<> probe_disk() const override { return {}; }
  void poll() override;

  // Simulates a crash, in which a random part of the pending writes reaches the disk.
  void crash();
  bool is_installing_snapshot() const { return snapshot_ && snapshot_->trailing_entries == 0; }

  JobQueue jobs;

 private:
  struct PendingSnapshot {
    SnapshotMetadata metadata;
    std::string reference;
    unsigned trailing_entries = 0;
  };

  std::uint64_t sync_completion_step() const;
  std::uint64_t write_completion_step();
  Result<> sync_blocking();
  void write_entries(std::size_t count);
  void write_snapshot_record();
  void remove_entries();

  World& world_;
  SimulatedClock& clock_;
  Disk& disk_;
  SimulatedLogStorage*& live_instance_;
  const Path path_ = "raft";
  bool closing_ = false, closed_ = false, writing_ = false;
  std::optional<Index> truncate_from_;
  std::vector<Entry> entries_;
  std::optional<PendingSnapshot> snapshot_;
  std::optional<std::pair<Term, MemberId>> unsynced_vote_;  // Used only if DurabilityOptions::syncs_vote is false.
};

// Never runs out of space, and has no backoff after a failure.
class SimulatedSnapshotStore final : public SnapshotStore {
 public:
  explicit SimulatedSnapshotStore(Disk& disk) : disk_(disk) {}

  Result<> initialize() const override;
  void on_loaded(const SnapshotReference& reference) override { latest_path_ = file_path(reference); }
  Path file_path(const SnapshotReference& reference) const override {
    return std::to_string(reference.last_applied.index);
  }
  Result<> verify(const Path& file, const SnapshotReference& reference) const override;
  Result<> check_free_space(std::uint64_t) const override { return {}; }
  void on_committed(const SnapshotReference& reference) override;
  bool can_start_snapshot(std::uint64_t) override { return true; }
  Result<SnapshotReference> write(StateMachine::Snapshot& snapshot) const override;
  void on_snapshot_failed(const Error& error) override;
  void reset_backoff() override {}
  Path make_download_path() override { return "fetched " + std::to_string(++fetch_count_); }
  Result<> commit_download(const Path& download_path, const SnapshotReference& reference) override;
  void remove_download(const Path& download_path) override { disk_.snapshots.erase(download_path); }

 private:
  Disk& disk_;
  std::string latest_path_;
  std::uint64_t fetch_count_ = 0;
};

// A command that begins with this takes one to three election timeouts to apply, and up to twice as long on some nodes.
inline constexpr std::string_view kSlowCommandPrefix = "long";

// Responds to each command with expected_apply_result().
class SimulatedStateMachine final : public StateMachine {
 public:
  SimulatedStateMachine(World& world, SimulatedClock& clock, History& history, Disk& disk)
      : world_(world),
        clock_(clock),
        history_(history),
        disk_(disk),
        state_(disk.state),
        visible_index_(disk.state.position.index) {}

  AppliedPosition last_applied() const override { return disk_.state.position; }
  std::string cluster_id() const override { return {}; }
  Result<std::string> apply(Index index, std::string_view command) override;
  std::uint64_t running_hash() const override { return state_.hash; }
  Result<> deliver_to_readers(std::move_only_function<void()> on_visible) override;
  Result<> commit() override;
  void roll_back() override { state_ = disk_.state; }
  Result<std::unique_ptr<Snapshot>> begin_snapshot() override;
  Result<> restore(const Path& file) override;

  Index visible_index() const { return visible_index_; }  // the last command that readers see

 private:
  World& world_;
  SimulatedClock& clock_;
  History& history_;
  Disk& disk_;
  AppliedState state_;  // Includes the open transaction.
  Index visible_index_;
};

}  // namespace cc::consensus::simulation
