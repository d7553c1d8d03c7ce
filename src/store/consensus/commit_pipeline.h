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
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/system/file.h"
#include "store/consensus/log.h"
#include "store/consensus/pace.h"
#include "store/consensus/proposals.h"
#include "store/consensus/snapshot/snapshot_store.h"
#include "store/consensus/state_comparison.h"

namespace cc::consensus {

class Pipeline {
 public:
  // `folder` is used in error messages.
  Pipeline(const Clock& clock, Pace& pace, Path folder, const SnapshotStore& snapshots, StateMachine& machine,
           Proposals& proposals, const LogCallbacks& callbacks);

  // --- in flight ---
  void sent(std::vector<Proposal> batch, Index first);  // `first`: the index of the first command
  // This node stopped leading, and it is unknown whether the proposals in flight will be committed. Returns this node's
  // own, to be proposed again; other nodes get `why`.
  std::vector<Proposal> take_back(const Error& why);
  std::size_t in_flight() const { return in_flight_.size(); }

  // --- committed entries ---
  // Must be called when a group is opened. All its committed entries follow, beginning with its snapshot.
  void begin();
  // The next committed entry. corruption when the machine's state belongs to another log.
  Result<> committed(Index index, std::string_view command);
  // So many entries wait that commit() should not be put off until the end of the turn.
  bool is_full() const;
  // The snapshot of the log: restored when it is newer than the machine's state. `verified`: its file was just
  // verified.
  Result<> restore(const SnapshotReference& reference, bool verified);
  Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot();
  // After a group was opened: corruption when the machine's state cannot belong to a log that ends at `last`. `all`:
  // all committed entries were passed to committed(), as in a group of one.
  Result<> belongs_to_log(Index snapshot, Index last, bool all) const;

  // --- the state machine ---
  // Applies the committed commands and delivers them.
  Result<> deliver();
  // The same, and ends the transaction. After an error it does nothing until roll_back().
  Result<> commit();
  // When the machine's transaction should end: no command has come for a moment, or it is large or old. Mono::max():
  // there is none.
  Mono commit_due() const;
  Index applied() const { return applied_; }
  Index visible() const;  // after deliver(): the newest entry of any kind whose delivery has ended
  // Runs `then` once, on any thread, when everything up to `index` has been delivered; with unavailable after `until`.
  void when_delivered(Index index, Mono until, Log::Then then);
  void expire(Mono now);
  // All commands up to this index were passed to committed(); the other entries are no commands.
  void reached(Index index) { reached_ = std::max(reached_, index); }
  bool failed() const { return failed_; }
  StateComparison& comparison() { return comparison_; }  // has the running hashes of the applied commands

  // Rolls the machine back and rejects all undelivered proposals. Returns their number.
  std::size_t roll_back(const Error& why);

  // Any thread. The newest command that the machine has begun to deliver.
  Index delivered() const { return delivered_.load(std::memory_order_acquire); }

  // --- waiting for a flush; any thread ---
  bool flushed() const {
    return flushed_.load(std::memory_order_acquire) >= delivered_.load(std::memory_order_acquire);
  }
  void when_flushed(Log::Then then);
  bool flush_is_requested() const;
  void notify_flushed(const Result<>& outcome);  // log thread

 private:
  struct Answered {
    Proposal proposal;
    Result<std::string> outcome;
    Index index = 0;
  };
  struct Awaiting {
    Index index;
    Mono until;
    Log::Then then;
  };
  struct Committed {
    Index index;
    std::string command;
    std::optional<Proposal> proposal;  // set if it was proposed through this node
  };

  class Deliveries;

  Result<> apply();
  Result<> unless_failed(Result<> outcome);
  std::unexpected<Error> log_mismatch(const Phrase& what, Index index) const;

  const Clock& clock_;
  Pace& pace_;
  const Path folder_;
  const SnapshotStore& snapshots_;
  StateMachine& machine_;
  Proposals& proposals_;
  const LogCallbacks& callbacks_;

  std::deque<std::pair<Index, Proposal>> in_flight_;  // oldest first
  StateComparison comparison_;
  std::vector<Committed> committed_;
  std::size_t committed_bytes_ = 0;
  std::vector<Answered> answered_;  // applied, not delivered
  std::vector<Awaiting> awaiting_;  // waiting for a delivery
  const std::shared_ptr<Deliveries> deliveries_;
  Index last_delivery_ = 0;           // the newest command that the machine has begun to deliver
  std::size_t applied_in_batch_ = 0;  // number of commands
  std::size_t uncommitted_ = 0;       // commands in the machine's open transaction
  std::size_t uncommitted_bytes_ = 0, last_batch_bytes_ = 0;
  Mono batch_began_, batch_ended_, transaction_began_;
  Index applied_ = 0;                // last index in the machine's state, including its open transaction
  Index reached_ = 0;                // like applied_, but includes entries that are not commands
  StateMachine::Applied recovered_;  // state of the machine when the group was opened
  bool failed_ = false;              // the machine failed: only roll_back() is allowed
  bool delivery_pending_ = false;    // deliver() is needed after a failure, even without new commands
  Index failed_index_ = 0;           // the entry that the machine could not apply
  bool log_matches_ = false;         // the entry that the machine applied last was found in the log

  std::atomic<Index> delivered_ = 0, flushed_ = 0;
  mutable std::mutex mutex_;
  std::vector<Log::Then> waiting_;  // guarded by mutex_
};

}  // namespace cc::consensus
