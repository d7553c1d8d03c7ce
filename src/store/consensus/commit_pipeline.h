// The stages of a command in the log thread:
//
//   proposed ─► in flight ─► committed ─► applied ─► delivered ─► flushed
//               the group    the group    to the     visible,     the machine's
//               writes it    has it       machine    answered     transaction has ended
//
// Delivered commands are durable: the log has them. Ending a transaction of the machine costs more than a batch, so
// under load one transaction spans many batches. Readers of the machine's file wait until it is flushed.
//
// Log thread only, except for the members that say otherwise.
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
  // `directory` is used in error messages.
  CommitPipeline(const Clock& clock, LatencyMonitor& latency_monitor, Path directory, const SnapshotStore& snapshots,
                 StateMachine& state_machine, ProposalQueue& proposals, const LogCallbacks& callbacks);

  // --- in flight ---
  void track_in_flight(std::vector<Proposal> batch,
                       Index first_index);  // `first_index`: the index of the first command
  // This node stopped leading, and it is unknown whether the proposals in flight will be committed. Returns this node's
  // own, to be proposed again; other nodes get `error`.
  std::vector<Proposal> reclaim_in_flight(const Error& error);
  std::size_t in_flight_count() const { return in_flight_.size(); }

  // --- committed entries ---
  // Must be called when a group is opened. All its committed entries follow, beginning with its snapshot.
  void reset();
  // The next committed entry. corruption when the machine's state belongs to another log.
  Result<> enqueue_committed(Index index, std::string_view command);
  // So many entries wait that commit() should not be put off until the end of the turn.
  bool is_full() const;
  // The snapshot of the log: restored when it is newer than the machine's state. `verified`: its file was just
  // verified.
  Result<> restore(const SnapshotReference& reference, bool verified);
  Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot();
  // After a group was opened: corruption when the machine's state cannot belong to a log that ends at `last_index`.
  // `fully_replayed`: all committed entries were passed to enqueue_committed(), as in a group of one.
  Result<> check_state_matches_log(Index snapshot_index, Index last_index, bool fully_replayed) const;

  // --- the state machine ---
  // Applies the committed commands and delivers them.
  Result<> apply_and_deliver();
  // The same, and ends the transaction. After an error it does nothing until roll_back().
  Result<> commit();
  // When the machine's transaction should end: no command has come for a moment, or it is large or old.
  // SteadyTime::max(): there is none.
  SteadyTime commit_deadline() const;
  Index applied_index() const { return applied_index_; }
  Index visible_index() const;  // after apply_and_deliver(): the latest entry of any kind whose delivery has ended
  // Runs `callback` once, on any thread, when everything up to `index` has been delivered; with unavailable after
  // `deadline`.
  void notify_when_delivered(Index index, SteadyTime deadline, Log::DoneCallback callback);
  void expire_waiters(SteadyTime now);
  // All commands up to this index were passed to enqueue_committed(); the other entries are no commands.
  void advance_processed_index(Index index) { processed_index_ = std::max(processed_index_, index); }
  bool has_failed() const { return failed_; }
  StateHashChecker& hash_checker() { return hash_checker_; }  // has the running hashes of the applied commands

  // Rolls the machine back and rejects all undelivered proposals. Returns their number.
  std::size_t roll_back(const Error& error);

  // Any thread. The latest command that the machine has begun to deliver.
  Index delivered_index() const { return delivered_index_.load(std::memory_order_acquire); }

  // --- waiting for a flush; any thread ---
  bool is_flushed() const {
    return flushed_index_.load(std::memory_order_acquire) >= delivered_index_.load(std::memory_order_acquire);
  }
  void notify_when_flushed(Log::DoneCallback callback);
  bool is_flush_requested() const;
  void complete_flush_waiters(const Result<>& outcome);  // log thread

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
  std::vector<DeliveryWaiter> delivery_waiters_;    // waiting for a delivery
  const std::shared_ptr<DeliveryTracker> delivery_tracker_;
  Index last_delivery_index_ = 0;      // the latest command that the machine has begun to deliver
  std::size_t applied_in_batch_ = 0;   // number of commands
  std::size_t uncommitted_count_ = 0;  // commands in the machine's open transaction
  std::size_t uncommitted_bytes_ = 0, last_batch_bytes_ = 0;
  SteadyTime batch_started_at_, batch_finished_at_, transaction_started_at_;
  Index applied_index_ = 0;    // last index in the machine's state, including its open transaction
  Index processed_index_ = 0;  // like applied_index_, but includes entries that are not commands
  StateMachine::AppliedPosition recovered_position_;  // state of the machine when the group was opened
  bool failed_ = false;                               // the machine failed: only roll_back() is allowed
  bool delivery_pending_ = false;  // apply_and_deliver() is needed after a failure, even without new commands
  Index failed_index_ = 0;         // the entry that the machine could not apply
  bool log_matches_ = false;       // the entry that the machine applied last was found in the log

  std::atomic<Index> delivered_index_ = 0, flushed_index_ = 0;
  mutable Mutex mutex_;
  std::vector<Log::DoneCallback> flush_waiters_ GUARDED_BY(mutex_);
};

}  // namespace cc::consensus
