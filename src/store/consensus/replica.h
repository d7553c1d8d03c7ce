// This node's replica of the log. Batches proposals into entries, and committed entries into state machine
// transactions. It owns no log thread, socket or clock: LogThread drives it in production, and the simulation drives
// many on one thread. Internal to this directory.
//
// Parts of the class are in replica_peers.cc (peer messages), replica_trust.cc (what peers may do) and
// replica_health.cc (slow nodes, full disks, status).
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "store/consensus/catch_up_tracker.h"
#include "store/consensus/commit_pipeline.h"
#include "store/consensus/latency_monitor.h"
#include "store/consensus/leaderless_timer.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/peer_discovery.h"
#include "store/consensus/messages.h"
#include "store/consensus/peer_rpc.h"
#include "store/consensus/proposal_queue.h"
#include "store/consensus/raft_node.h"
#include "store/consensus/read_lease.h"
#include "store/consensus/request_router.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

class Replica final : RaftNode::Delegate, public Network::Receiver {
 public:
  // Abstracts the log directory, so that the simulation can replace it.
  class Disk {
   public:
    virtual ~Disk() = default;
    virtual MemberId member_id() const = 0;
    virtual std::unique_ptr<LogStorage> open_log() = 0;  // Called only after the previous storage is destroyed.
    virtual SnapshotStore& snapshot_store() = 0;
    virtual Result<std::uint64_t> free_bytes() const = 0;
    struct Usage {
      std::uint64_t log_bytes = 0, snapshot_bytes = 0;
    };
    virtual Usage usage() const = 0;
  };

  // The clock and the disk must outlive the replica, as must the state machine.
  struct Dependencies {
    const Clock& clock;
    Disk& disk;
    std::function<void()> wake_event_loop;  // Schedules a poll(). Must be thread-safe.
    std::uint64_t first_request_id = 0;     // See RequestRouter's constructor.
    RaftEngineOptions engine_options{};
  };
  Replica(Dependencies dependencies, Options options, StateMachine& state_machine, LogCallbacks callbacks);

  // --- log thread only ---
  // Reads the log, blocking. Fails like Log::open(), and then shuts down as if request_stop() had been called.
  Result<> open();
  NodeInfo node_info() { return discovery_.local_info(raft_.get()); }
  // `network` must have this object as its receiver, and live until is_stopped(). Without one, the node runs alone.
  void attach_network(Network& network);
  // Runs one iteration of the event loop, and returns when the next is due. Call it earlier after
  // Dependencies::wake_event_loop or a completed disk write.
  SteadyTime poll();
  // Returns true once shutdown has completed all requests. The replica may then be destroyed.
  bool is_stopped() const { return phase_ == Phase::stopped; }
  const RaftNode* raft() const { return is_open() ? raft_.get() : nullptr; }
  const std::optional<Error>& failure() const { return failure_; }  // why the log is not open

  // --- thread-safe; see Log for the contracts ---
  void request_stop();
  void propose(std::string_view command, Log::Timeout timeout, Log::ResponseCallback on_response);
  void read_barrier(Log::Timeout timeout, Log::DoneCallback callback);
  void change_membership(MembershipChange change, Log::Timeout timeout, Log::DoneCallback callback);
  void query_peer(PeerQuery query, Log::Timeout timeout, Log::ResponseCallback on_response);
  void set_query_handler(Log::QueryHandler handler) { peer_rpc_.set_handler(std::move(handler)); }
  void forward_request(std::string request, Log::Timeout timeout, Log::ResponseCallback on_response);
  void set_forward_handler(Log::ForwardHandler handler) { router_.forwarder().set_handler(std::move(handler)); }
  std::string proposer_field() const { return state_machine_.encode_proposer_field(options_.node_id); }
  bool is_observer() const noexcept { return options_.observer_only || is_observer_.load(std::memory_order_relaxed); }
  void flush(Log::DoneCallback callback);
  bool is_flushed() const { return pipeline_.is_flushed(); }
  void request_snapshot();
  bool is_local_read_stale() const noexcept {
    return stale_.load(std::memory_order_relaxed) || !read_lease_.is_up_to_date(clock_);
  }
  bool is_single_node() const noexcept { return single_node_.load(std::memory_order_relaxed); }
  Index delivered_index() const noexcept { return pipeline_.delivered_index(); }
  PropagationTracker& propagation_tracker() const noexcept { return *propagation_tracker_; }
  Status status() const;
  const Options& options() const { return options_; }

  // Network::Receiver
  void on_message(NodeId from, std::string message) override;
  void on_partial_message(NodeId from) override;
  void on_hello(const NodeInfo& info) override;
  void on_disconnected(NodeId node) override;
  void on_peer_exited(NodeId node) override;
  void on_rejected_by_peer(const Peer& peer, const Error& error) override;

 private:
  enum class Phase { closed, open, closing, stopped };

  // RaftNode::Delegate
  Result<> apply(Index index, std::string_view command) override;
  Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot() override;
  Result<> restore(const SnapshotReference& reference, bool checksum_verified) override {
    return pipeline_.restore(reference, checksum_verified);
  }
  void on_failure(Error error) override {
    if (!failure_) failure_ = std::move(error);
  }
  void on_closed() override { raft_closed_ = true; }
  void on_snapshot_taken() override {
    ++snapshots_taken_;
    run_periodic_checks();
  }
  void on_entries_written(std::chrono::nanoseconds elapsed) override { callbacks_.on_entries_written(elapsed); }
  void send(MemberId to, const cc_message& message) override {
    if (const NodeId node = find_node_id(to); !node.empty()) send(node, encode(message));
  }
  MemberId find_member_id(const NodeId& node) const override;
  NodeId find_node_id(MemberId member) const override;
  bool can_vote(const NodeId& node) const override { return trust_.can_vote(node); }
  bool is_peer_slow(const NodeId& node) const override;
  std::optional<Index> first_index_if_needs_snapshot(MemberId member) const override {
    const NodeInfo* const info = discovery_.find_peer_info(find_node_id(member));
    return info != nullptr && info->needs_snapshot ? std::optional(info->first_log_index) : std::nullopt;
  }
  void fetch_snapshot(const Peer& from, const SnapshotReference& reference, const Path& destination) override;

  bool is_open() const { return phase_ == Phase::open && !failure_; }
  bool is_running() const { return is_open() && !stopping_; }
  RequestForwarder::ResponseCallback defer_until_propagated(Log::ResponseCallback on_response) const;
  void tick(SteadyTime now);
  void handle_requests(SteadyTime now);
  void apply_committed();
  void update_role();
  void update_read_lease();
  Result<> open_raft();
  Result<> check_members() const;
  void start_close(Error error);
  void finish_close();
  void reopen();

  // replica_peers.cc
  void send(const NodeId& to, std::string bytes);
  void post(std::move_only_function<void()> event);
  void process_events();
  void handle_message(const NodeId& from, DecodedMessage decoded);
  void handle_hello(const NodeInfo& info);
  void bootstrap_or_join();
  void update_site_peers();
  void check_clock_skew();
  void check_state_hashes(SteadyTime now);

  // replica_trust.cc
  bool has_certificates() const { return !options_.tls_certificate_file.empty(); }
  bool has_conflicting_member_id(const NodeInfo& info) const;
  bool is_trusted(const NodeId& node) const;  // True if it may act as a voter, as all may without certificates.
  // Returns true if the message should be handled. Strips any content that its sender is not trusted with.
  bool admit_message(const NodeId& from, DecodedMessage& decoded);
  // Rejects or sanitizes an observer's request. If the command is replaced, `bytes` receives the buffer that owns it.
  Result<> restrict_observer_request(const NodeId& from, LeaderRequest& request,
                                     std::shared_ptr<const std::string>& bytes);
  void warn_about_untrusted_peer(const NodeId& from);
  void record_voters(SteadyTime now);
  void broadcast_voters(SteadyTime now);

  // replica_health.cc
  void compare_latencies();
  void transfer_leadership_if_slow(SteadyTime now);
  void record_long_apply();
  void mark_busy_peers_alive(SteadyTime now);
  std::optional<Error> hung_disk_error(SteadyTime now) const;  // any thread
  void fail_fast_if_unavailable(SteadyTime now);
  void check_disk_space();
  void transfer_leadership_for_full_disk();
  void run_periodic_checks();
  void publish_status();

  const Clock& clock_;
  Disk& disk_;
  const std::function<void()> wake_;
  const RaftEngineOptions engine_options_;
  const Options options_;
  StateMachine& state_machine_;
  const LogCallbacks callbacks_;
  Network* network_ = nullptr;

  // These classes document which of their methods are thread-safe.
  LatencyMonitor latency_monitor_{clock_, options_};
  ProposalQueue proposals_;
  CommitPipeline pipeline_{clock_,         latency_monitor_, options_.directory, disk_.snapshot_store(),
                           state_machine_, proposals_,       callbacks_};
  RequestRouter router_;
  PeerRpc peer_rpc_;
  const std::shared_ptr<PropagationTracker> propagation_tracker_ = std::make_shared<PropagationTracker>(wake_);
  ReadLease read_lease_{propagation_tracker_,
                        [this](const NodeId& to, const ProgressReport& report) { send(to, encode(report)); }};

  std::atomic<bool> stopping_ = false, snapshot_requested_ = false;
  std::atomic<bool> stale_ = true, single_node_ = false, is_observer_ = false;
  mutable Mutex status_mutex_;
  // Only the log thread writes this, under status_mutex_, so it can read it without the lock. status() adds the fields
  // that cannot wait for a poll.
  Status status_;
  Mutex events_mutex_;
  std::vector<std::move_only_function<void()>> events_ GUARDED_BY(events_mutex_);

  SteadyTime unknown_message_warned_at_{};  // Network thread only.

  // Everything below belongs to the log thread.
  PeerDiscovery discovery_{clock_, options_, state_machine_, disk_.member_id()};
  PeerTrust trust_{options_, disk_.member_id()};
  CatchUpTracker catch_up_{router_, options_.election_timeout};
  LeaderlessTimer leaderless_timer_{options_.election_timeout};
  std::unique_ptr<LogStorage> storage_;  // Used by raft_, so it must be declared first.
  std::unique_ptr<RaftNode> raft_;

  Phase phase_ = Phase::closed;
  bool raft_closed_ = false;      // RaftNode::close() has finished
  std::optional<Error> failure_;  // Why the log must be closed.
  unsigned failure_count_ = 0;    // since the log was last open
  SteadyTime next_tick_at_{}, next_periodic_check_at_{}, reopen_at_ = SteadyTime::max();
  Error error_;  // Why changes are rejected. The message is empty while they are accepted.
  Role role_ = Role::unavailable;
  bool lease_update_due_ = false;  // The last poll deferred update_read_lease().
  struct Progress {
    Index commit_index = 0, visible_index = 0;
  } last_progress_;                    // while the log was last open
  bool sole_voter_ = false;            // As of when the log was last open.
  Index published_members_index_ = 0;  // log index of the members in status_
  bool restoring_ = false;             // LogCallbacks::on_ready_to_restore_backup has been called.
  std::uint64_t election_count_ = 0, snapshots_taken_ = 0;
  Disk::Usage disk_usage_;

  struct TransferAttempts {  // Attempts in this term to give up leadership for being slow.
    std::size_t count = 0;
    SteadyTime next_attempt_at{};
  } transfer_attempts_;
  struct LongApply {  // A long-running batch that peers may still be applying.
    Index index = 0;
    SteadyTime finished_at{};
    SteadyTime::duration grace_period{};
  } long_apply_;
  SteadyTime::duration previous_apply_time_{};  // LatencyMonitor::total_apply_time() after the last poll.

  bool disk_full_ = false;
  bool rejecting_proposals_ = false;    // Proposals are rejected because the disk is full,
  bool full_disk_mode_ = false;         // except those allowed on a full disk.
  SteadyTime last_transfer_at_{};       // the last attempt to transfer leadership because of the full disk
  std::set<NodeId> tried_transferees_;  // nodes to which a transfer was tried in this minute

  bool clock_skewed_ = false;         // This node's clock is skewed.
  StateHashReport last_hash_report_;  // The last report sent to peers.
  SteadyTime hash_reported_at_{};
  Index reported_voters_index_ = 0;  // the index of the last VoterList that was sent
  SteadyTime voters_reported_at_{};
  unsigned dropped_message_count_ = 0;  // messages of untrusted nodes since dropping_since_
  SteadyTime dropping_since_{};
  std::map<NodeId, SteadyTime> last_seen_as_voter_at_;        // Current and recently demoted voters.
  std::map<NodeId, SteadyTime> proposal_budget_refilled_at_;  // When each observer's rate limit is fully refilled.
};

}  // namespace cc::consensus
