// Moves commands through these stages:
//
//   proposed ─► in flight ─► committed ─► applied ─► delivered ─► flushed
//               being        on a         to state   visible to   state machine's
//               replicated   majority     machine    readers      transaction committed
//
// It is safe to acknowledge a command before it is flushed, because the log replays it after a crash. Committing a
// transaction costs more than applying a batch, so under load one transaction spans many batches. Readers of the state
// machine's file must wait for the flush.
//
// Log thread only, unless noted otherwise.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/system/file.h"
#include "store/consensus/latency_monitor.h"
#include "store/consensus/log.h"
#include "store/consensus/proposal_queue.h"
#include "store/consensus/snapshot/snapshot_store.h"
#include "store/consensus/state_hash_checker.h"

namespace cc::consensus {

class CommitPipeline {
 public:
  // All references must outlive the pipeline. `directory` is used only in error messages.
  CommitPipeline(const Clock& clock, LatencyMonitor& latency_monitor, Path directory, const SnapshotStore& snapshots,
                 StateMachine& state_machine, ProposalQueue& proposals, const LogCallbacks& callbacks);

  // --- in flight ---
  // Takes ownership of proposals that were appended to the log at consecutive indexes, starting at `first_index`.
  void track_in_flight(std::vector<Proposal> batch, Index first_index);
  // Gives up the proposals in flight, whose outcome is unknown, for example after losing leadership. Returns the local
  // ones so that they can be proposed again, and fails those of other nodes with `error_for_peers`.
  std::vector<Proposal> abort_in_flight(const Error& error_for_peers);
  std::size_t in_flight_count() const { return in_flight_.size(); }

  // --- committed entries ---
  // Call whenever the log is opened, before its snapshot and committed entries are replayed.
  void reset();
  // Queues the next committed command, unless the state already contains it. Fails with `corruption` if the state
  // belongs to another log.
  Result<> enqueue_committed(Index index, std::string_view command);
  // Returns true if so many entries are queued that commit_transaction() should not wait for the end of the poll.
  bool is_full() const;
  // Restores the state machine from the snapshot if that is newer. Blocks. Verifies the file first, unless
  // `checksum_verified`.
  Result<> restore(const SnapshotReference& reference, bool checksum_verified);
  // Commits the open transaction and captures the resulting state.
  Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot();
  // Fails with `corruption` if the state cannot belong to the newly opened log, which ends at `last_index`.
  // `fully_replayed` means that every committed entry has been enqueued, as on a sole voter.
  Result<> check_state_matches_log(Index snapshot_index, Index last_index, bool fully_replayed) const;

  // --- the state machine ---
  // Applies the committed commands and delivers them.
  Result<> apply_and_deliver();
  // Like apply_and_deliver(), but also commits the transaction. After an error, both fail until
  // roll_back_and_reject_proposals().
  Result<> commit_transaction();
  // Returns when to call commit_transaction(): after a short idle period, or once the transaction is large or old.
  // Returns SteadyTime::max() if no transaction is open.
  SteadyTime transaction_commit_deadline() const;
  Index applied_index() const { return applied_index_; }
  // Returns the latest entry, command or not, whose delivery has finished. Valid after apply_and_deliver().
  Index visible_index() const;
  // Runs `callback` once, on any thread, when everything up to `index` has been delivered, or with `unavailable` after
  // `deadline`.
  void notify_when_delivered(Index index, SteadyTime deadline, Log::DoneCallback callback);
  void expire_waiters(SteadyTime now);
  // Records that every command up to `index` has been enqueued, so that nobody waits for entries that are not commands.
  void mark_enqueued_through(Index index) { processed_index_ = std::max(processed_index_, index); }
  bool has_failed() const { return failed_; }
  StateHashChecker& hash_checker() { return hash_checker_; }

  // Rolls the machine back and rejects all undelivered proposals. Returns their number.
  std::size_t roll_back_and_reject_proposals(const Error& error);

  // Returns the latest command whose delivery has started. Thread-safe.
  Index delivered_index() const { return delivered_index_.load(std::memory_order_acquire); }

  // --- waiting for a flush; any thread ---
  bool is_flushed() const {
    return flushed_index_.load(std::memory_order_acquire) >= delivered_index_.load(std::memory_order_acquire);
  }
  void notify_when_flushed(Log::DoneCallback callback);
  bool is_flush_requested() const;
  void complete_flush_waiters(const Result<>& outcome);  // Log thread only.

 private:
  struct AppliedProposal {
    Proposal proposal;
    Result<std::string> result;
    Index index = 0;
  };
  struct DeliveryWaiter {
    Index index;
    SteadyTime deadline;
    Log::DoneCallback callback;
  };
  struct CommittedEntry {
    Index index;
    std::string command;
    std::optional<Proposal> proposal;  // set if it was proposed through this node
  };

  class DeliveryTracker;

  Result<> apply();
  Result<> record_if_failed(Result<> outcome);
  std::unexpected<Error> log_mismatch_error(const LocalizedMessage& location, Index index) const;

  const Clock& clock_;
  LatencyMonitor& latency_monitor_;
  const Path directory_;
  const SnapshotStore& snapshots_;
  StateMachine& state_machine_;
  ProposalQueue& proposals_;
  const LogCallbacks& callbacks_;

  std::deque<std::pair<Index, Proposal>> in_flight_;  // oldest first
  StateHashChecker hash_checker_;
  std::vector<CommittedEntry> committed_entries_;
  std::size_t committed_bytes_ = 0;
  std::vector<AppliedProposal> applied_proposals_;  // applied, not delivered
  std::vector<DeliveryWaiter> delivery_waiters_;
  const std::shared_ptr<DeliveryTracker> delivery_tracker_;
  Index last_delivery_index_ = 0;      // The last command of the last successful deliver().
  std::size_t applied_in_batch_ = 0;   // number of commands
  std::size_t uncommitted_count_ = 0;  // commands in the machine's open transaction
  std::size_t uncommitted_bytes_ = 0, last_batch_bytes_ = 0;
  SteadyTime batch_started_at_, batch_finished_at_, transaction_started_at_;
  Index applied_index_ = 0;    // last index in the machine's state, including its open transaction
  Index processed_index_ = 0;  // like applied_index_, but includes entries that are not commands
  StateMachine::AppliedPosition recovered_position_;  // The state machine's position at the last reset().
  bool failed_ = false;            // the machine failed: only roll_back_and_reject_proposals() is allowed
  bool delivery_pending_ = false;  // apply_and_deliver() is needed after a failure, even without new commands
  Index failed_index_ = 0;         // the entry that the machine could not apply
  bool log_matches_ = false;       // the entry that the machine applied last was found in the log

  std::atomic<Index> delivered_index_ = 0, flushed_index_ = 0;
  mutable Mutex mutex_;
  std::vector<Log::DoneCallback> flush_waiters_ GUARDED_BY(mutex_);
};

}  // namespace cc::consensus
