// The log thread: turns proposals into batches of log entries, and committed batches into transactions of the state
// machine. Inside this folder only.
#pragma once

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "store/consensus/catch_up.h"
#include "store/consensus/commit_pipeline.h"
#include "store/consensus/leader_requests.h"
#include "store/consensus/leaderless.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/peer_discovery.h"
#include "store/consensus/messages.h"
#include "store/consensus/peer_calls.h"
#include "store/consensus/proposals.h"
#include "store/consensus/raft_node.h"
#include "store/consensus/settling.h"
#include "store/consensus/snapshot/snapshot_files.h"
#include "store/consensus/storage/log_files.h"
#include "store/consensus/storage/log_folder.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

class LogThread final : public RaftNode::Owner, public Network::Receiver {
 public:
  LogThread(Options options_, StateMachine& machine_, LogCallbacks observer_, LogFolder folder_)
      : options(std::move(options_)),
        machine(machine_),
        observer(std::move(observer_)),
        folder(std::move(folder_)),
        proposals(options.max_pending_bytes, [this](std::string_view command) { return machine.essential(command); }),
        snapshots(folder.path(), options.min_free_disk, options.stop),
        pipeline(folder.path(), snapshots, machine, proposals, observer),
        leader_requests(proposals, pipeline, [this](const NodeId& to, std::string bytes) {
          if (network_) network_->send(to, std::move(bytes));
        }) {}
  ~LogThread() override = default;

  Result<> start();
  void stop();
  void join() {
    if (thread_.joinable()) thread_.join();
  }
  void wake() { uv_async_send(&woken); }
  bool current() const noexcept { return settling_.current(clock_); }
  Result<> reload_tls() { return network_ ? network_->reload_tls() : Result<>(); }
  std::optional<Wall> certificate_expires() const { return network_ ? network_->certificate_expires() : std::nullopt; }

  const Options options;
  StateMachine& machine;
  const LogCallbacks observer;
  const LogFolder folder;
  Proposals proposals;
  SnapshotFiles snapshots;
  Pipeline pipeline;
  LeaderRequests leader_requests;
  // Members send each other a running hash at least once in an election timeout.
  PeerCalls peer_calls{options.node_id, 2 * options.election_timeout,
                       [this](const NodeId& to, std::string bytes) { network_->send(to, std::move(bytes)); },
                       LeaderRequests::random_id()};
  const std::shared_ptr<SettledIndex> settled = std::make_shared<SettledIndex>([this] { wake(); });
  std::atomic<bool> stopping = false;
  std::atomic<bool> snapshot_wanted = false;
  std::atomic<bool> stale = true, alone = false;
  mutable std::mutex status_mutex;
  Status status;  // guarded by status_mutex; Log::status() adds the counts of proposals

 private:
  enum class Phase { closed, open, closing, waiting };

  // RaftNode::Owner
  Result<> apply(Index index, std::string_view command) override { return pipeline.committed(index, command); }
  Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot() override;
  Result<> restore(const SnapshotReference& reference, bool verified) override {
    return pipeline.restore(reference, verified);
  }
  void failed(Error why) override {
    if (!broken_) broken_ = std::move(why);
  }
  void closed() override { closed_ = true; }
  void snapshot_taken() override {
    ++snapshots_taken_;
    measure();
  }
  void written(std::chrono::nanoseconds took) override { observer.written(took); }
  void send(MemberId to, const cc_message& message) override {
    const NodeId node = node_of(to);
    if (network_ && !node.empty()) network_->send(node, encode(message));
  }
  MemberId member_of(const NodeId& node) const override;
  NodeId node_of(MemberId member) const override;
  bool may_vote(const NodeId& node) const override;
  std::optional<Index> first_entry_without_state(MemberId member) const override {
    const NodeInfo* const info = discovery_.info_of(node_of(member));
    return info != nullptr && info->lacks_state ? std::optional(info->first_entry) : std::nullopt;
  }
  void fetch(const Peer& from, const SnapshotReference& reference, const Path& into) override;

  // Network::Receiver; on the network's thread
  void received(NodeId from, std::string message) override {
    post([this, from, message = std::move(message)]() mutable { handle_message(from, std::move(message)); });
  }
  void hello_received(const NodeInfo& info) override {
    post([this, info] { handle_hello(info); });
  }
  void connection_lost(NodeId node) override {
    post([this, node] {
      discovery_.connection_lost(node);
      peer_calls.connection_lost(node);
      settling_.connection_lost(node);
      leader_requests.ask_again(node);
    });
  }
  void process_ended(NodeId node) override {
    post([this, node] {
      if (phase_ == Phase::open && !broken_ && !stopping) raft_->process_ended(member_of(node));
    });
  }
  void refused(const Peer& by, const Error& why) override {
    post([this, by, why] { refused_by(by, why); });
  }

  void run();
  void before_waiting();
  void turn();
  Result<> open_raft();
  Result<> check_members() const;
  void reopen();
  void begin_close(Error why);
  std::chrono::milliseconds reopen_delay() const {
    constexpr unsigned kMaxDoublings = 3;
    return options.reopen_delay * (1u << std::min(failures_ - 1, kMaxDoublings));
  }
  void tick();
  void check_role();
  void check_disk();
  void transfer_for_disk_space();
  void measure();
  void compare_clocks();
  void compare_states(Mono now);
  void refuse_without_leader(Mono now);
  void find_site();
  void settle();
  void publish();

  // The other nodes.
  void post(std::move_only_function<void()> event);
  void take_events();
  void handle_message(NodeId from, std::string bytes);
  void handle_hello(const NodeInfo& info);
  void refused_by(const Peer& by, const Error& why);
  void form_or_join();

  // What other nodes may do: log_thread_trust.cc.
  bool has_certificates() const { return !options.tls_certificate_file.empty(); }
  bool claims_id_of_another(const NodeInfo& info) const;
  bool is_trusted(const NodeId& node) const;  // it may act as a voter. Without certificates all nodes may
  // Whether the message is to be handled. Removes from it what its sender may not say.
  bool admit(const NodeId& from, Received& received);
  // `bytes` gets the command to which the request refers afterwards.
  Result<> limit_request(Request& request, std::shared_ptr<const std::string>& bytes) const;
  void warn_of_untrusted(const NodeId& from);
  void report_voters(Mono now);

  std::thread thread_;
  std::promise<Result<>> opened_;
  bool opened_once_ = false;

  std::mutex events_mutex_;
  std::vector<std::move_only_function<void()>> events_;  // guarded by events_mutex_

  // Everything below belongs to the log thread.
  uv_loop_t loop_{};
  uv_async_t woken{};
  uv_timer_t reopening_{}, watching_{}, committing_{}, ticking_{};
  uv_prepare_t before_waiting_{};
  uv_check_t after_waiting_{};
  std::unique_ptr<Network> network_;  // set from open() until stop()
  SystemClock clock_;
  std::unique_ptr<LogFiles> files_;  // of raft_
  std::unique_ptr<RaftNode> raft_;
  Phase phase_ = Phase::closed;
  bool closed_ = false;          // RaftNode::close() has finished
  std::optional<Error> broken_;  // why the group must be closed
  unsigned failures_ = 0;        // since the log was last open
  Error error_;                  // why changes are refused; its message is empty if they are not
  Role role_ = Role::unavailable;
  bool only_voter_ = false;      // this node was the only voter when the group was last open
  Index published_members_ = 0;  // log index of the members in `status`
  bool restoring_ = false;       // LogCallbacks::may_restore was called
  bool disk_full_ = false;
  bool refuses_ = false;             // proposals are refused because the disk is full
  bool takes_essential_ = false;     // except essential ones
  Mono last_transfer_{};             // the last attempt to transfer leadership because of the full disk
  std::set<NodeId> transfer_tried_;  // nodes to which a transfer was tried in this minute
  std::uint64_t elections_ = 0, snapshots_taken_ = 0;
  std::uint64_t log_bytes_ = 0, snapshot_bytes_ = 0;
  bool clock_differs_ = false;  // that of this node
  HashReport reported_;         // to the other members
  Mono reported_at_{};
  Index voters_reported_ = 0;  // the index of the last VoterList that was sent
  Mono voters_reported_at_{};
  unsigned dropped_ = 0;  // messages of untrusted nodes since dropping_since_
  Mono dropping_since_{};

  PeerDiscovery discovery_{options, machine, folder.member()};
  PeerTrust trust_{options, folder.member()};
  CatchUp catch_up_{leader_requests, options.election_timeout};
  Leaderless leaderless_{options.election_timeout};
  Settling settling_{settled, [this](const NodeId& to, const ProgressReport& report) {
                       if (network_) network_->send(to, encode(report));
                     }};
};

}  // namespace cc::consensus
