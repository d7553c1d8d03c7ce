// This node as a member of the Raft group: connects raft-rs (engine/cc_raft.h) with the log on disk, the other nodes
// and the state machine.
//
//   ticks, messages, proposals ─► raft-rs ─┬─► term and vote: on disk before anything is sent
//                                          ├─► messages
//                                          ├─► entries, snapshots: one write at a time, then what waits for it is sent
//                                          └─► committed entries: applied
//
// Everything here runs on the log thread, except Snapshot::write. Clock, disk and network come from outside, so the
// simulation runs this class, too. After any failure the owner closes this object and creates a new one.
//
// Besides raft_node.cc: add_and_remove_members.cc (changes of the members and of the leader), raft_node_snapshots.cc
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
#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"
#include "store/consensus/pace.h"
#include "store/consensus/proposals.h"
#include "store/consensus/snapshot/snapshot_receiver.h"
#include "store/consensus/snapshot/snapshot_store.h"
#include "store/consensus/snapshot/snapshot_taker.h"
#include "store/consensus/storage/log_storage.h"

namespace cc::consensus {

// See cc_raft_options. Only the simulation uses other values.
struct EngineOptions {
  std::uint64_t message_bytes = 1u << 20;
  std::uint64_t messages_on_the_way = 256;
  std::uint64_t seed = 0;
};

class RaftNode final : LogStorage::Owner, SnapshotTaker::Owner {
 public:
  // Called on the log thread. After a returned error the RaftNode has failed, and must be closed.
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual Result<> apply(Index index, std::string_view command) = 0;
    virtual Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot() = 0;
    virtual Result<> restore(const SnapshotReference& reference, bool verified) = 0;
    virtual void failed(Error why) = 0;  // close() must follow soon
    virtual void snapshot_taken() = 0;
    virtual void written(std::chrono::nanoseconds took) = 0;  // a batch of entries, on this node's disk
    virtual void send(MemberId to, const cc_message& message) = 0;
    // From the last NodeInfo of that node; 0 or empty when there was none.
    virtual MemberId member_of(const NodeId& node) const = 0;
    virtual NodeId node_of(MemberId member) const = 0;
    virtual bool may_vote(const NodeId& node) const = 0;  // false: NodeInfo::observer_only
    virtual bool is_slow(const NodeId& node) const = 0;   // another node has reported Status::slow
    // If the member has reported that it lacks the state: the first entry of its log.
    virtual std::optional<Index> first_entry_without_state(MemberId member) const = 0;
    // Fetches the snapshot's file from a node; answers by RaftNode::fetched().
    virtual void fetch(const Peer& from, const SnapshotReference& reference, const Path& into) = 0;
    virtual void closed() = 0;  // after close(): this may be destroyed when the present call has returned
  };

  // `storage` is new, and is used by this object only. It is opened by open(), and closed by close().
  RaftNode(const Clock& clock, LogStorage& storage, SnapshotStore& snapshots, const Options& options, Pace& pace,
           Owner& owner, const EngineOptions& engine);
  RaftNode(const RaftNode&) = delete;

  // Reads the log from disk and applies the entries that are known to be committed: all of them in a group of one.
  // `applied`: the last entry that the state machine has applied. After an error call close(). Without a log it is
  // empty(), which is an error if the machine has applied anything.
  Result<> open(Index applied);
  // Creates the log of a new group. requires: empty()
  Result<> form(const Members& members);
  void close();  // Owner::closed() follows

  // --- events ---
  void tick();  // every tick_interval()
  static std::chrono::milliseconds tick_interval(const Options& options);
  void receive(MemberId from, std::string_view message);
  // The member works, although its messages are held up. It is not taken for failed during the next election timeout.
  void alive(MemberId member);
  bool allows_from_observer(std::string_view message) const;  // see cc_raft_allows_from_observer()
  void receive_snapshot(MemberId from, std::string message);
  void hello_received(MemberId member);  // a new connection: messages sent before may be lost
  // The process of this member has probably ended. If it was the leader, the voters elect another one without waiting
  // for the election timeout, unless a majority still hears from it.
  void process_ended(MemberId member);
  void fetched(const Path& into, Result<> how) { receiver_.fetched(into, std::move(how)); }
  // Called in each turn: continues postponed work, and finishes close().
  void check();
  // Called last in each turn: tells the others what is committed, and writes to disk.
  void flush();

  // --- on the leader ---
  // Writes commands to the log as one batch, and returns the index of the first; 0: not possible now. Owner::apply
  // follows for each, unless this node stops leading before. requires: takes_proposals()
  Index append(const std::vector<Proposal>& batch);
  bool is_writing() const { return writing_ > 0; }
  bool takes_proposals() const;
  // Returns the index of the entry with the change. unavailable while another change is in progress, or while no
  // voter with a state would be left.
  Result<Index> change(const Change& change);
  // A node came back with a new data folder. It becomes a voter again when it has caught up.
  Result<> replace_folder(const NodeId& node, MemberId by);
  // requires: `node` is a member
  Result<Index> set_site(const NodeId& node, const std::string& site);
  // Reachable voters that have a state and are not slow, the one with the longest log first.
  std::vector<NodeId> transfer_candidates() const;
  // Empty `to`: to the first of transfer_candidates(). unavailable while that node lacks the state; conflict if it is
  // slow.
  Result<> transfer(const NodeId& to);
  bool transferring() const { return status_.transferee != 0; }

  // --- linearizable reads, on any node ---
  // Requests the index for a linearizable read; take_reads() returns the answer. The read may be answered once
  // everything up to that index is applied. `context` must be unique among all nodes. The answer may get lost: repeat
  // with another context.
  void read(std::uint64_t context);
  std::vector<cc_read> take_reads() { return std::exchange(reads_, {}); }

  // Takes a snapshot now, and truncates the log. False: not possible now, try again in the next turn.
  bool take_snapshot();

  // --- status ---
  Role role() const;
  bool only_voter() const { return members_.voters() == 1 && members_.votes(self_); }
  bool observes() const {
    const Member* const self = members_.find(self_);
    return self != nullptr && self->membership == Membership::observer;
  }
  // There is no log yet: this node waits for a leader to add it, or forms a group.
  bool empty() const { return status_.last == 0; }
  bool formed() const { return status_.last > 1; }
  bool stale() const;                                  // it has not heard of any leader for an election timeout
  Mono leader_heard() const { return leader_heard_; }  // the last sign of life of any leader
  // The same; on the leader, the time since which it has heard from a majority. Mono::max() on the only voter.
  Mono last_contact() const;
  NodeId leader() const { return node_of(status_.leader); }
  Term term() const { return status_.term; }
  Index first() const { return status_.first; }
  Index last() const { return status_.last; }
  Term last_term() const { return last_term_; }
  Index commit() const { return status_.commit; }
  // This node leads, and has committed an entry of its term. Before that, its commit index may be behind.
  bool knows_commit() const { return role() == Role::leader && status_.reads; }
  Index applied() const { return lacks_state_ ? 0 : applied_.index; }                   // passed to the owner
  Index snapshot() const { return taker_.has_snapshot() ? taker_.newest().index : 0; }  // the newest snapshot
  const Members& members() const { return members_; }
  Index members_index() const { return members_index_; }
  bool change_pending() const;
  bool is_reachable(const NodeId& node) const;  // as known to the leader
  // The machine's state is older than the beginning of the log: its file was lost, or replaced by an old one. Nothing
  // is applied until another node has sent the state.
  bool lacks_state() const { return lacks_state_; }
  // What an operator must do, if this node leads without a state and no other can take over. Otherwise empty.
  std::string_view error() const;
  void fill(Status& status) const;

 private:
  struct FreeRaft {
    void operator()(cc_raft* raft) const { cc_raft_free(raft); }
  };
  struct FreeReady {
    void operator()(cc_ready* ready) const { cc_ready_free(ready); }
  };
  using Ready = std::unique_ptr<cc_ready, FreeReady>;

  // LogStorage::Owner
  void appended(Result<> how, std::chrono::nanoseconds took) override;
  void snapshot_put(Result<> how) override;
  void storage_closed() override;
  // SnapshotTaker::Owner
  Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot() override { return owner_.begin_snapshot(); }
  bool member_is_behind(Index index) const override;

  bool runs() const { return raft_ && !closing_ && !broken_ && !after_writing_; }
  void require(Result<> outcome);
  void require(bool raft_works);
  Result<> load(Index applied);
  void process_ready();
  void handle_ready(Ready ready);
  void send(const cc_message& message);
  void apply(const cc_entry& entry);
  void applied(Index index, Term term, std::size_t bytes);
  void change_members(Members members, Index index);
  bool lets_others_campaign() const;
  void probe_disk();
  void write();
  void append_to_disk(std::vector<Entry> entries);
  void written(std::size_t readies);

  NodeId node_of(MemberId member) const;
  bool was_heard_recently(MemberId member) const;
  void campaign_early();
  Result<Index> propose_members(const Members& next);
  void correct_voters();
  Result<> continue_as_only_voter(const Members& next);

  bool has_state(MemberId member) const;  // true for a member that has not reported anything
  void ask_for_state();
  MemberId successor();
  std::string why_no_successor() const;
  void report_no_successor();

  bool writes_snapshot() const { return taker_.busy() || storage_.putting(); }
  void take_snapshot_if_due(bool requested);
  void compact(const SnapshotReference& reference, Index until);
  void forget_entries_if_alone();
  void hand_over_fetched();
  void put_fetched(const cc_snapshot& snapshot);
  Result<> installed(const SnapshotPoint& point, const SnapshotReference& reference);

  const Clock& clock_;
  LogStorage& storage_;
  SnapshotStore& snapshots_;
  const Options& options_;
  Pace& pace_;
  Owner& owner_;
  const EngineOptions engine_;
  const MemberId self_;
  std::unique_ptr<cc_raft, FreeRaft> raft_;
  cc_status status_{};  // as of the last process_ready()
  bool closing_ = false;
  std::optional<Error> broken_;

  std::deque<Ready> unwritten_;  // in order; the first `writing_` are being written
  std::size_t writing_ = 0;
  Index on_disk_ = 0;                   // the last entry that is on disk or being written
  Term last_term_ = 0;                  // term of the last entry
  std::optional<Error> after_writing_;  // closes the group after the current write; then this node continues alone

  struct Applied {
    Index index = 0;
    Term term = 0;
  } applied_;
  Members members_;          // after the last applied entry
  Index members_index_ = 0;  // the entry with this list
  Index change_ = 0;         // the newest membership change in the log of this leader
  std::set<Index> changes_;  // membership changes on disk that are not applied
  std::map<MemberId, Mono> heard_;
  Mono leader_heard_{};
  std::optional<EarlyElection> early_election_;  // while no leader is known
  std::vector<cc_read> reads_;

  std::uint64_t bytes_held_ = 0;  // of the entries that were applied since cc_raft_forget_applied()
  SnapshotTaker taker_;
  SnapshotReceiver receiver_;
  std::map<MemberId, Mono> offered_;  // when a snapshot was offered, by member

  bool lacks_state_ = false;
  std::size_t asked_to_lead_ = 0;  // number of leadership transfers because of the missing state
  struct NoSuccessor {             // this node leads without a state
    Term term = 0;
    Mono since{};
    std::string why;  // empty in the first election timeout
  } no_successor_;
};

}  // namespace cc::consensus
