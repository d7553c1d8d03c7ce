// This node's copy of the log: turns proposals into batches of entries, and committed batches into transactions of the
// state machine. It has no thread, socket or clock of its own: LogThread runs it in a node, and the simulation runs
// many in one thread. Inside this folder only.
//
// Besides replica.cc: replica_peers.cc (messages of other nodes), replica_trust.cc (what they may do),
// replica_health.cc (slow nodes, full disks, the status).
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "store/consensus/catch_up.h"
#include "store/consensus/commit_pipeline.h"
#include "store/consensus/leader_requests.h"
#include "store/consensus/leaderless.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/peer_discovery.h"
#include "store/consensus/messages.h"
#include "store/consensus/pace.h"
#include "store/consensus/peer_calls.h"
#include "store/consensus/proposals.h"
#include "store/consensus/raft_node.h"
#include "store/consensus/settling.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

class Replica final : RaftNode::Owner, public Network::Receiver {
 public:
  // The folder of the log.
  class Disk {
   public:
    virtual ~Disk() = default;
    virtual MemberId member() const = 0;
    virtual std::unique_ptr<LogStorage> open_log() = 0;  // the one before has been destroyed
    virtual SnapshotStore& snapshots() = 0;
    virtual Result<std::uint64_t> free_bytes() const = 0;
    struct Usage {
      std::uint64_t log = 0, snapshots = 0;  // bytes
    };
    virtual Usage usage() const = 0;
  };

  // What the replica runs on. The references must outlive it.
  struct Host {
    const Clock& clock;
    Disk& disk;
    std::function<void()> wake;  // any thread: asks for turn() soon
    std::uint64_t first_id = 0;  // of requests to other nodes. It must differ widely between all processes
    EngineOptions engine{};
  };
  Replica(Host host, Options options, StateMachine& machine, LogCallbacks callbacks);

  // --- the log thread ---
  // Reads the log. Fails as Log::open(), and then stops as after stop().
  Result<> open();
  NodeInfo info() { return discovery_.info(raft_.get()); }
  // `network` reports to this object, and must exist until stopped(). Without one the node stays alone.
  void connect(Network& network);
  // Does all that is due. Returns when to call it again, unless Host::wake or a write of the disk comes first.
  Mono turn();
  bool stopped() const { return phase_ == Phase::stopped; }  // all requests are answered; it may be destroyed
  const RaftNode* raft() const { return is_open() ? raft_.get() : nullptr; }
  const std::optional<Error>& failure() const { return broken_; }  // why the log is not open

  // --- any thread; log.h says what these promise ---
  void stop();
  void propose(std::string_view command, Log::Timeout timeout, Log::Answer answer);
  void read_barrier(Log::Timeout timeout, Log::Then then);
  void change(Change change, Log::Timeout timeout, Log::Then then);
  void call(PeerQuestion question, Log::Timeout timeout, Log::Answer answer);
  void answer_calls(Log::Responder responder) { peer_calls_.answer_with(std::move(responder)); }
  void forward(std::string request, Log::Timeout timeout, Log::Answer answer);
  void handle_forwarded(Log::ForwardHandler handler) { leader_requests_.forwarded().handle_with(std::move(handler)); }
  std::string stamp() const { return machine_.stamp(options_.node_id); }
  bool observes() const noexcept { return options_.observer_only || observes_.load(std::memory_order_relaxed); }
  void flush(Log::Then then);
  bool flushed() const { return pipeline_.flushed(); }
  void snapshot_now();
  bool stale() const noexcept { return stale_.load(std::memory_order_relaxed) || !settling_.current(clock_); }
  bool alone() const noexcept { return alone_.load(std::memory_order_relaxed); }
  Index delivered() const noexcept { return pipeline_.delivered(); }
  SettledIndex& settled() const noexcept { return *settled_; }
  Status status() const;
  const Options& options() const { return options_; }

  // Network::Receiver
  void received(NodeId from, std::string message) override;
  void receiving(NodeId from) override;
  void hello_received(const NodeInfo& info) override;
  void connection_lost(NodeId node) override;
  void process_ended(NodeId node) override;
  void refused(const Peer& by, const Error& why) override;

 private:
  enum class Phase { closed, open, closing, stopped };

  // RaftNode::Owner
  Result<> apply(Index index, std::string_view command) override;
  Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot() override;
  Result<> restore(const SnapshotReference& reference, bool verified) override {
    return pipeline_.restore(reference, verified);
  }
  void failed(Error why) override {
    if (!broken_) broken_ = std::move(why);
  }
  void closed() override { closed_ = true; }
  void snapshot_taken() override {
    ++snapshots_taken_;
    measure();
  }
  void written(std::chrono::nanoseconds took) override { callbacks_.written(took); }
  void send(MemberId to, const cc_message& message) override {
    if (const NodeId node = node_of(to); !node.empty()) send(node, encode(message));
  }
  MemberId member_of(const NodeId& node) const override;
  NodeId node_of(MemberId member) const override;
  bool may_vote(const NodeId& node) const override { return trust_.may_vote(node); }
  bool is_slow(const NodeId& node) const override;
  std::optional<Index> first_entry_without_state(MemberId member) const override {
    const NodeInfo* const info = discovery_.info_of(node_of(member));
    return info != nullptr && info->lacks_state ? std::optional(info->first_entry) : std::nullopt;
  }
  void fetch(const Peer& from, const SnapshotReference& reference, const Path& into) override;

  bool is_open() const { return phase_ == Phase::open && !broken_; }
  bool runs() const { return is_open() && !stopping_; }
  ForwardedRequests::Answer once_settled(Log::Answer answer) const;
  void tick(Mono now);
  void handle_requests(Mono now);
  void apply_committed();
  void check_role();
  void settle();
  Result<> open_raft();
  Result<> check_members() const;
  void begin_close(Error why);
  void finish_close();
  void reopen();

  // replica_peers.cc
  void send(const NodeId& to, std::string bytes);
  void post(std::move_only_function<void()> event);
  void take_events();
  void handle_message(const NodeId& from, Received received);
  void handle_hello(const NodeInfo& info);
  void form_or_join();
  void find_site();
  void compare_clocks();
  void compare_states(Mono now);

  // replica_trust.cc
  bool has_certificates() const { return !options_.tls_certificate_file.empty(); }
  bool claims_id_of_another(const NodeInfo& info) const;
  bool is_trusted(const NodeId& node) const;  // it may act as a voter. Without certificates all nodes may
  // Whether the message is to be handled. Removes from it what its sender may not say.
  bool admit(const NodeId& from, Received& received);
  // `bytes` gets the command to which the request refers afterwards.
  Result<> limit_request(const NodeId& from, Request& request, std::shared_ptr<const std::string>& bytes);
  void warn_of_untrusted(const NodeId& from);
  void note_voters(Mono now);
  void report_voters(Mono now);

  // replica_health.cc
  void compare_pace();
  void hand_over_if_slow(Mono now);
  void note_long_apply();
  void wait_for_long_apply(Mono now);
  std::optional<Error> refusal_by_hung_disk(Mono now) const;  // any thread
  void refuse_hopeless_requests(Mono now);
  void check_disk();
  void transfer_for_disk_space();
  void measure();
  void publish();

  const Clock& clock_;
  Disk& disk_;
  const std::function<void()> wake_;
  const EngineOptions engine_;
  const Options options_;
  StateMachine& machine_;
  const LogCallbacks callbacks_;
  Network* network_ = nullptr;

  // Each of these says which of its members other threads may use.
  Pace pace_{clock_, options_};
  Proposals proposals_;
  Pipeline pipeline_{clock_, pace_, options_.directory, disk_.snapshots(), machine_, proposals_, callbacks_};
  LeaderRequests leader_requests_;
  PeerCalls peer_calls_;
  const std::shared_ptr<SettledIndex> settled_ = std::make_shared<SettledIndex>(wake_);
  Settling settling_{settled_, [this](const NodeId& to, const ProgressReport& report) { send(to, encode(report)); }};

  std::atomic<bool> stopping_ = false, snapshot_wanted_ = false;
  std::atomic<bool> stale_ = true, alone_ = false, observes_ = false;
  mutable std::mutex status_mutex_;
  Status status_;  // changed under status_mutex_; status() adds what must not wait for a turn
  std::mutex events_mutex_;
  std::vector<std::move_only_function<void()>> events_;  // guarded by events_mutex_

  Mono warned_of_unknown_{};  // of the network's thread

  // Everything below belongs to the log thread.
  PeerDiscovery discovery_{clock_, options_, machine_, disk_.member()};
  PeerTrust trust_{options_, disk_.member()};
  CatchUp catch_up_{leader_requests_, options_.election_timeout};
  Leaderless leaderless_{options_.election_timeout};
  std::unique_ptr<LogStorage> storage_;  // of raft_
  std::unique_ptr<RaftNode> raft_;

  Phase phase_ = Phase::closed;
  bool closed_ = false;          // RaftNode::close() has finished
  std::optional<Error> broken_;  // why the group must be closed
  unsigned failures_ = 0;        // since the log was last open
  Mono next_tick_{}, next_measurement_{}, reopen_at_ = Mono::max();
  Error error_;  // why changes are refused; its message is empty if they are not
  Role role_ = Role::unavailable;
  bool must_settle_ = false;  // the last turn has left that to this one
  struct Reached {
    Index commit = 0, visible = 0;
  } reached_;                    // while the log was last open
  bool only_voter_ = false;      // this node was the only voter when the group was last open
  Index published_members_ = 0;  // log index of the members in status_
  bool restoring_ = false;       // LogCallbacks::may_restore was called
  std::uint64_t elections_ = 0, snapshots_taken_ = 0;
  Disk::Usage usage_;

  struct Handovers {  // of a slow leader, in this term
    std::size_t tried = 0;
    Mono next{};
  } handovers_;
  struct LongApply {  // other nodes may still be busy with it
    Index index = 0;
    Mono ended{};
    Mono::duration patience{};
  } long_apply_;
  Mono::duration applying_before_{};  // Pace::time_applying() at the end of the last turn

  bool disk_full_ = false;
  bool refuses_ = false;             // proposals are refused because the disk is full
  bool takes_essential_ = false;     // except essential ones
  Mono last_transfer_{};             // the last attempt to transfer leadership because of the full disk
  std::set<NodeId> transfer_tried_;  // nodes to which a transfer was tried in this minute

  bool clock_differs_ = false;  // that of this node
  HashReport reported_;         // to the other members
  Mono reported_at_{};
  Index voters_reported_ = 0;  // the index of the last VoterList that was sent
  Mono voters_reported_at_{};
  unsigned dropped_ = 0;  // messages of untrusted nodes since dropping_since_
  Mono dropping_since_{};
  std::map<NodeId, Mono> voted_until_;     // of the nodes that vote, or did a moment ago
  std::map<NodeId, Mono> budget_full_at_;  // of the observers that have proposed commands
};

}  // namespace cc::consensus
