// One node's Raft instance. Connects raft-rs (engine/cc_raft.h) to the disk, the peers and the state machine.
//
//   ticks, messages, proposals ─► raft-rs ─┬─► term and vote: synced before anything is sent
//                                          ├─► messages
//                                          ├─► entries, snapshots: one write at a time, acknowledged afterwards
//                                          └─► committed entries: applied
//
// Log thread only. The clock, disk and network are injected, so the simulation runs this class too. After any failure,
// the owner closes this object and creates a new one.
//
// Parts of the class are in raft_node_snapshots.cc, raft_node_lost_state.cc, membership/membership_changes.cc and
// membership/join_cluster.cc.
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
#include "store/consensus/early_election_timer.h"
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
  // Called on the log thread. An error from apply() or restore() fails the RaftNode, which must then be closed.
  class Delegate {
   public:
    virtual ~Delegate() = default;
    virtual Result<> apply(Index index, std::string_view command) = 0;
    virtual Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot() = 0;
    virtual Result<> restore(const SnapshotReference& reference, bool checksum_verified) = 0;
    virtual void on_failure(Error error) = 0;  // close() must follow soon
    virtual void on_snapshot_taken() = 0;
    virtual void on_entries_written(std::chrono::nanoseconds elapsed) = 0;  // A batch has reached the local disk.
    virtual void send(MemberId to, const cc_message& message) = 0;
    // Both use the peer's last NodeInfo, and return 0 or an empty ID if there is none.
    virtual MemberId find_member_id(const NodeId& node) const = 0;
    virtual NodeId find_node_id(MemberId member) const = 0;
    virtual bool can_vote(const NodeId& node) const = 0;      // False if the node is NodeInfo::observer_only.
    virtual bool is_peer_slow(const NodeId& node) const = 0;  // True if the peer has reported Status::slow.
    // Returns the first index of the member's log if it has reported a missing state, and otherwise nullopt.
    virtual std::optional<Index> first_index_if_needs_snapshot(MemberId member) const = 0;
    // Starts downloading a snapshot file. The result must be passed to RaftNode::on_snapshot_fetched().
    virtual void fetch_snapshot(const Peer& from, const SnapshotReference& reference, const Path& destination) = 0;
    virtual void on_closed() = 0;  // close() has finished. Destroy the RaftNode only after the current call returns.
  };

  // All references except `engine_options` must outlive this object. `storage` must be unused and not shared; open()
  // opens it and close() closes it.
  RaftNode(const Clock& clock, LogStorage& storage, SnapshotStore& snapshots, const Options& options,
           LatencyMonitor& latency_monitor, Delegate& delegate, const RaftEngineOptions& engine_options);
  RaftNode(const RaftNode&) = delete;

  // Reads the log and applies the entries known to be committed, which on a sole voter is all of them. Blocks.
  // `applied_index` is the state machine's last applied entry. A missing log is an error only if that is nonzero. After
  // an error, call close().
  Result<> open(Index applied_index);
  // Creates the log of a new cluster.
  // requires: is_log_empty()
  Result<> bootstrap(const MemberList& members);
  void close();  // Asynchronous: keep calling poll() until Delegate::on_closed().

  // --- events ---
  void tick();  // Call every tick_interval().
  static std::chrono::milliseconds tick_interval(const Options& options);
  void step(MemberId from, std::string_view message);  // Passes a peer's message to raft-rs.
  // Treats the member as alive for another election timeout, although its Raft messages are delayed.
  void mark_alive(MemberId member);
  bool is_allowed_from_observer(std::string_view message) const;  // see cc_raft_allows_from_observer()
  // Handles a message that offers a snapshot. If the file is needed, it is fetched and verified before raft-rs sees the
  // message.
  void handle_snapshot_offer(MemberId from, std::string message);
  void on_peer_connected(MemberId member);  // Call on a new connection: earlier messages may have been lost.
  // The process of this member has probably ended. If it was the leader, the voters elect another one without waiting
  // for the election timeout, unless a majority still hears from it.
  void on_peer_exited(MemberId member);
  void on_snapshot_fetched(const Path& destination, Result<> result) {
    snapshot_receiver_.on_fetched(destination, std::move(result));
  }
  // Continues deferred work, and completes close(). Call in every Replica::poll().
  void poll();
  // Announces the commit index to the followers, and starts the next disk write. Call after the events and proposals of
  // each poll, so that they share one write.
  void broadcast_commit_and_persist();

  // --- on the leader ---
  // Appends the commands as one batch. Returns the index of the first, or 0 if raft-rs cannot accept them now.
  // Delegate::apply() follows for each, unless this node loses leadership first.
  // requires: can_accept_proposals()
  Index append(const std::vector<Proposal>& batch);
  bool is_persisting() const { return persisting_count_ > 0; }
  bool can_accept_proposals() const;
  // Returns the index of the proposed entry. Fails with `unavailable` while another change is in progress, or if no
  // voter with a state would remain.
  Result<Index> propose_membership_change(const MembershipChange& change);
  // Records that a node has returned with a new data directory. A voter loses its vote until it has caught up.
  Result<> replace_member_id(const NodeId& node, MemberId new_id);
  // Proposes a new site for `node`, which must be a member. Returns the index of the entry.
  Result<Index> propose_site_change(const NodeId& node, const std::string& site);
  // Returns the other voters that are reachable, have a state and are not slow, longest log first.
  std::vector<NodeId> leadership_transfer_candidates() const;
  // Starts a transfer to `to` or, if that is empty, to the first of leadership_transfer_candidates(). Fails with
  // `unavailable` while the target has no state, and with `conflict` if it is slow.
  Result<> transfer_leadership(const NodeId& to);
  bool is_transferring_leadership() const { return status_.transferee != 0; }

  // --- linearizable reads, on any node ---
  // Starts a ReadIndex request (section 6.4 of Ongaro's thesis). take_read_states() later returns the index that must
  // be applied before the read is served. `request_id` must be unique across all nodes. The response can be lost
  // silently; retry with a new context.
  void request_read_index(std::uint64_t request_id);
  std::vector<cc_read_state> take_read_states() { return std::exchange(read_states_, {}); }

  // Starts a snapshot, after which the log is compacted. Returns false if another is being written or received; retry
  // in the next poll.
  bool try_start_snapshot();

  // --- status ---
  Role role() const;
  bool is_sole_voter() const { return members_.voter_count() == 1 && members_.is_voter(self_); }
  bool is_observer() const {
    const Member* const self = members_.find(self_);
    return self != nullptr && self->type == MemberType::observer;
  }
  // Returns true until this node has formed a cluster or been added to one.
  bool is_log_empty() const { return status_.last == 0; }
  bool is_bootstrapped() const { return status_.last > 1; }  // True once an entry follows the initial member list.
  bool has_lost_leader_contact() const;  // True if no leader has been in contact for an election timeout.
  SteadyTime last_leader_contact() const { return last_leader_contact_; }
  // On the leader, returns the latest time since which a majority has been in contact. Returns last_leader_contact() on
  // other nodes, and SteadyTime::max() on a sole voter.
  SteadyTime last_quorum_contact() const;
  NodeId leader() const { return find_node_id(status_.leader); }
  Term term() const { return status_.term; }
  Index first_index() const { return status_.first; }
  Index last_index() const { return status_.last; }
  Term last_term() const { return last_term_; }
  Index commit_index() const { return status_.commit; }
  // Returns true if this node is the leader and has committed an entry of its own term. Until then, its commit index
  // may be outdated (section 8 of the Raft paper).
  bool has_committed_in_current_term() const { return role() == Role::leader && status_.has_committed_in_term; }
  Index applied_index() const { return missing_state_ ? 0 : applied_.index; }  // Passed to the delegate so far.
  Index snapshot_index() const { return snapshotter_.has_snapshot() ? snapshotter_.latest().index : 0; }
  const MemberList& members() const { return members_; }
  Index membership_log_index() const { return membership_log_index_; }
  bool has_pending_membership_change() const;
  bool is_reachable(const NodeId& node) const;  // Meaningful only on the leader.
  // Returns true if the state predates the start of the log, because its file was lost or replaced with an old one.
  // Nothing is applied until another node has sent a snapshot.
  bool needs_snapshot() const { return missing_state_; }
  // Returns advice for the operator if this node leads without a state and no other can take over; otherwise empty.
  std::string_view missing_state_message() const;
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
  bool has_member_behind(Index index) const override;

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
  std::optional<Error> error_after_write_;  // Forces a reopen after the current write; see continue_as_sole_voter().

  struct AppliedEntry {
    Index index = 0;
    Term term = 0;
  } applied_;
  MemberList members_;                 // after the last applied entry
  Index membership_log_index_ = 0;     // the entry with this list
  Index pending_change_index_ = 0;     // the latest membership change in the log of this leader
  std::set<Index> unapplied_changes_;  // membership changes on disk that are not applied
  std::map<MemberId, SteadyTime> last_contacts_;
  SteadyTime last_leader_contact_{};
  std::optional<EarlyElectionTimer> early_election_;  // while no leader is known
  std::vector<cc_read_state> read_states_;

  std::uint64_t cached_entry_bytes_ = 0;  // Bytes applied since the last cc_raft_evict_applied().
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
