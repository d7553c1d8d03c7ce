// This node as a member of the Raft group: connects raft-rs (engine/cc_raft.h) with the log on disk, the other nodes
// and the state machine.
//
//   ticks, messages, proposals ─► raft-rs ─┬─► term and vote: on disk before anything is sent
//                                          ├─► messages
//                                          ├─► entries, snapshots: one write at a time, then what waits for it is sent
//                                          └─► committed entries: applied
//
// Everything here runs on the log thread, except Snapshot::persist_ready. Clock, disk and network come from outside, so
// the simulation runs this class, too. After any failure the owner closes this object and creates a new one.
//
// Besides raft_node.cc: membership_changes.cc (changes of the members and of the leader), raft_node_snapshots.cc
// (taking and receiving snapshots), raft_node_lost_state.cc (a node that has its log, but not its state).
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "store/consensus/early_election.h"
#include "store/consensus/engine/cc_raft.h"
#include "store/consensus/latency_monitor.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"
#include "store/consensus/proposal_queue.h"
#include "store/consensus/snapshot/snapshot_receiver.h"
#include "store/consensus/snapshot/snapshot_store.h"
#include "store/consensus/snapshot/snapshotter.h"
#include "store/consensus/storage/log_storage.h"

namespace cc::consensus {

// See cc_raft_options. Only the simulation uses other values.
struct RaftEngineOptions {
  std::uint64_t max_message_bytes = 1u << 20;
  std::uint64_t max_inflight_messages = 256;
  std::uint64_t seed = 0;
};

class RaftNode final : LogStorage::Delegate, Snapshotter::Delegate {
 public:
  // Called on the log thread. After a returned error the RaftNode has failed, and must be closed.
  class Delegate {
   public:
    virtual ~Delegate() = default;
    virtual Result<> apply(Index index, std::string_view command) = 0;
    virtual Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot() = 0;
    virtual Result<> restore(const SnapshotReference& reference, bool verified) = 0;
    virtual void on_failure(Error error) = 0;  // close() must follow soon
    virtual void on_snapshot_taken() = 0;
    virtual void on_entries_written(std::chrono::nanoseconds elapsed) = 0;  // a batch of entries, on this node's disk
    virtual void send(MemberId to, const cc_message& message) = 0;
    // From the last NodeInfo of that node; 0 or empty when there was none.
    virtual MemberId find_member_id(const NodeId& node) const = 0;
    virtual NodeId find_node_id(MemberId member) const = 0;
    virtual bool can_vote(const NodeId& node) const = 0;  // false: NodeInfo::observer_only
    virtual bool is_slow(const NodeId& node) const = 0;   // another node has reported Status::slow
    // If the member has reported that it lacks the state: the first entry of its log.
    virtual std::optional<Index> first_index_if_state_missing(MemberId member) const = 0;
    // Fetches the snapshot's file from a node; answers by RaftNode::fetched().
    virtual void fetch_snapshot(const Peer& from, const SnapshotReference& reference, const Path& destination) = 0;
    virtual void on_closed() = 0;  // after close(): this may be destroyed when the present call has returned
  };

  // `storage` is new, and is used by this object only. It is opened by open(), and closed by close().
  RaftNode(const Clock& clock, LogStorage& storage, SnapshotStore& snapshots, const Options& options,
           LatencyMonitor& latency_monitor, Delegate& delegate, const RaftEngineOptions& engine_options);
  RaftNode(const RaftNode&) = delete;

  // Reads the log from disk and applies the entries that are known to be committed: all of them in a group of one.
  // `applied_index`: the last entry that the state machine has applied. After an error call close(). Without a log it
  // is is_log_empty(), which is an error if the machine has applied anything.
  Result<> open(Index applied_index);
  // Creates the log of a new group. requires: is_log_empty()
  Result<> bootstrap(const MemberList& members);
  void close();  // Delegate::on_closed() follows

  // --- events ---
  void tick();  // every tick_interval()
  static std::chrono::milliseconds tick_interval(const Options& options);
  void step(MemberId from, std::string_view message);
  // The member works, although its messages are held up. It is not taken for failed during the next election timeout.
  void mark_alive(MemberId member);
  bool is_allowed_from_observer(std::string_view message) const;  // see cc_raft_allows_from_observer()
  void receive_snapshot(MemberId from, std::string message);
  void on_hello(MemberId member);  // a new connection: messages sent before may be lost
  // The process of this member has probably ended. If it was the leader, the voters elect another one without waiting
  // for the election timeout, unless a majority still hears from it.
  void on_peer_exited(MemberId member);
  void on_snapshot_fetched(const Path& destination, Result<> result) {
    snapshot_receiver_.on_fetched(destination, std::move(result));
  }
  // Called in each turn: continues postponed work, and finishes close().
  void poll();
  // Called last in each turn: tells the others what is committed, and writes to disk.
  void flush();

  // --- on the leader ---
  // Writes commands to the log as one batch, and returns the index of the first; 0: not possible now. Delegate::apply
  // follows for each, unless this node stops leading before. requires: can_accept_proposals()
  Index append(const std::vector<Proposal>& batch);
  bool is_persisting() const { return persisting_count_ > 0; }
  bool can_accept_proposals() const;
  // Returns the index of the entry with the change. unavailable while another change is in progress, or while no
  // voter with a state would be left.
  Result<Index> propose_membership_change(const MembershipChange& change);
  // A node came back with a new data directory. It becomes a voter again when it has caught up.
  Result<> replace_member_id(const NodeId& node, MemberId new_id);
  // requires: `node` is a member
  Result<Index> set_site(const NodeId& node, const std::string& site);
  // Reachable voters that have a state and are not slow, the one with the longest log first.
  std::vector<NodeId> transfer_candidates() const;
  // Empty `to`: to the first of transfer_candidates(). unavailable while that node lacks the state; conflict if it is
  // slow.
  Result<> transfer_leadership(const NodeId& to);
  bool is_transferring_leadership() const { return status_.transferee != 0; }

  // --- linearizable reads, on any node ---
  // Requests the index for a linearizable read; take_read_states() returns the answer. The read may be answered once
  // everything up to that index is applied. `context` must be unique among all nodes. The answer may get lost: repeat
  // with another context.
  void request_read_index(std::uint64_t context);
  std::vector<cc_read> take_read_states() { return std::exchange(read_states_, {}); }

  // Takes a snapshot now, and truncates the log. False: not possible now, try again in the next turn.
  bool take_snapshot();

  // --- status ---
  Role role() const;
  bool is_sole_voter() const { return members_.voter_count() == 1 && members_.is_voter(self_); }
  bool is_observer() const {
    const Member* const self = members_.find(self_);
    return self != nullptr && self->type == MemberType::observer;
  }
  // There is no log yet: this node waits for a leader to add it, or forms a group.
  bool is_log_empty() const { return status_.last == 0; }
  bool is_bootstrapped() const { return status_.last > 1; }
  bool is_stale() const;  // it has not heard of any leader for an election timeout
  SteadyTime last_leader_contact() const { return last_leader_contact_; }  // the last sign of life of any leader
  // The same; on the leader, the time since which it has heard from a majority. SteadyTime::max() on the only voter.
  SteadyTime last_contact() const;
  NodeId leader() const { return find_node_id(status_.leader); }
  Term term() const { return status_.term; }
  Index first_index() const { return status_.first; }
  Index last_index() const { return status_.last; }
  Term last_term() const { return last_term_; }
  Index commit_index() const { return status_.commit; }
  // This node leads, and has committed an entry of its term. Before that, its commit index may be behind.
  bool has_committed_in_term() const { return role() == Role::leader && status_.reads; }
  Index applied_index() const { return missing_state_ ? 0 : applied_.index; }  // passed to the owner
  Index snapshot_index() const {
    return snapshotter_.has_snapshot() ? snapshotter_.latest().index : 0;
  }  // the latest snapshot
  const MemberList& members() const { return members_; }
  Index members_index() const { return members_index_; }
  bool has_pending_membership_change() const;
  bool is_reachable(const NodeId& node) const;  // as known to the leader
  // The machine's state is older than the beginning of the log: its file was lost, or replaced by an old one. Nothing
  // is applied until another node has sent the state.
  bool is_state_missing() const { return missing_state_; }
  // What an operator must do, if this node leads without a state and no other can take over. Otherwise empty.
  std::string_view error() const;
  void fill_status(Status& status) const;

 private:
  struct RaftDeleter {
    void operator()(cc_raft* raft) const { cc_raft_free(raft); }
  };
  struct ReadyDeleter {
    void operator()(cc_ready* ready) const { cc_ready_free(ready); }
  };
  using ReadyPtr = std::unique_ptr<cc_ready, ReadyDeleter>;

  // LogStorage::Delegate
  void on_appended(Result<> result, std::chrono::nanoseconds elapsed) override;
  void on_snapshot_saved(Result<> result) override;
  void on_storage_closed() override;
  // Snapshotter::Delegate
  Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot() override { return delegate_.begin_snapshot(); }
  bool has_lagging_member(Index index) const override;

  bool is_running() const { return raft_ && !closing_ && !failure_ && !error_after_write_; }
  void fail_on_error(Result<> outcome);
  void fail_on_error(bool succeeded);
  Result<> load(Index applied_index);
  void process_ready();
  void handle_ready(ReadyPtr ready);
  void send(const cc_message& message);
  void apply(const cc_entry& entry);
  void mark_applied(Index index, Term term, std::size_t bytes);
  void apply_membership(MemberList members, Index index);
  bool should_defer_campaign() const;
  void probe_disk();
  void persist_ready();
  void append_to_disk(std::vector<Entry> entries);
  void advance_persisted(std::size_t ready_count);

  NodeId find_node_id(MemberId member) const;
  bool is_recently_active(MemberId member) const;
  void campaign_early();
  Result<Index> propose_members(const MemberList& new_members);
  void reconcile_voters();
  Result<> continue_as_sole_voter(const MemberList& new_members);

  bool has_state(MemberId member) const;  // true for a member that has not reported anything
  void request_missing_state();
  MemberId choose_successor();
  std::string no_successor_reason() const;
  void report_no_successor();

  bool is_writing_snapshot() const { return snapshotter_.is_busy() || storage_.is_saving_snapshot(); }
  void take_snapshot_if_due(bool force);
  void compact(const SnapshotReference& reference, Index compact_index);
  void evict_entries_if_single_node();
  void step_fetched_snapshot();
  void install_fetched_snapshot(const cc_snapshot& snapshot);
  Result<> on_snapshot_installed(const SnapshotMetadata& metadata, const SnapshotReference& reference);

  const Clock& clock_;
  LogStorage& storage_;
  SnapshotStore& snapshots_;
  const Options& options_;
  LatencyMonitor& latency_monitor_;
  Delegate& delegate_;
  const RaftEngineOptions engine_options_;
  const MemberId self_;
  std::unique_ptr<cc_raft, RaftDeleter> raft_;
  cc_status status_{};  // as of the last process_ready()
  bool closing_ = false;
  std::optional<Error> failure_;

  std::deque<ReadyPtr> unpersisted_readies_;  // in order; the first `persisting_count_` are being written
  std::size_t persisting_count_ = 0;
  Index last_stored_index_ = 0;             // the last entry that is on disk or being written
  Term last_term_ = 0;                      // term of the last entry
  std::optional<Error> error_after_write_;  // closes the group after the current write; then this node continues alone

  struct AppliedEntry {
    Index index = 0;
    Term term = 0;
  } applied_;
  MemberList members_;                 // after the last applied entry
  Index members_index_ = 0;            // the entry with this list
  Index pending_change_index_ = 0;     // the latest membership change in the log of this leader
  std::set<Index> unapplied_changes_;  // membership changes on disk that are not applied
  std::map<MemberId, SteadyTime> last_contacts_;
  SteadyTime last_leader_contact_{};
  std::optional<EarlyElection> early_election_;  // while no leader is known
  std::vector<cc_read> read_states_;

  std::uint64_t cached_entry_bytes_ = 0;  // of the entries that were applied since cc_raft_forget_applied()
  Snapshotter snapshotter_;
  SnapshotReceiver snapshot_receiver_;
  std::map<MemberId, SteadyTime> snapshot_offered_at_;  // when a snapshot was offered, by member

  bool missing_state_ = false;
  std::size_t transfer_attempts_ = 0;  // number of leadership transfers because of the missing state
  struct NoSuccessorStatus {           // this node leads without a state
    Term term = 0;
    SteadyTime since{};
    std::string reason;  // empty in the first election timeout
  } no_successor_;
};

}  // namespace cc::consensus
