// The replicated log: commits commands with Raft, and applies them in the same order on every node.
//
// A single thread, the log thread, runs Raft and calls the state machine. Commands are opaque bytes. A single node is a
// cluster of one and uses the same code. Every node accepts every request, and forwards those that need the leader.
//
// If the disk fails or fills up, all pending requests fail with `unavailable` and the cause. Reads continue, and the
// log keeps trying to reopen itself, so no restart is needed.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "model/node_id.h"
#include "store/consensus/synchronized_clock.h"

namespace cc::consensus {

// Identifies a member to the Raft engine. It is chosen at random when a data directory is created, and never reused. A
// node that loses its directory becomes a new member, because it has forgotten its votes and acknowledgments.
using MemberId = std::uint64_t;
using Index = std::uint64_t;
using Term = std::uint64_t;

// Applies committed commands. Methods are called on the log thread, unless noted otherwise.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  struct AppliedPosition {
    Index index = 0;
    std::uint32_t command_crc = 0;  // CRC-32 of the last applied command
  };
  // Returns the position of the last command, as of the last commit() or restore().
  virtual AppliedPosition last_applied() const = 0;
  // Returns the unique ID of the cluster that the state belongs to, or "" before the first command. Nodes of different
  // clusters reject each other.
  virtual std::string cluster_id() const = 0;

  // `max_supported` is the latest command version that this program understands, and `active` the latest that the
  // cluster may use. Peers reject a node that does not support the active version.
  struct CommandVersions {
    std::uint64_t max_supported = 0, active = 0;
    friend bool operator==(const CommandVersions&, const CommandVersions&) = default;
  };
  virtual CommandVersions command_versions() const { return {}; }

  // Applies one committed command, and returns the response for its proposer. After an error, the log calls roll_back()
  // and reopens itself.
  //
  // If a leader fails between committing and responding, the same command can arrive again at a later index. The
  // duplicate must change nothing and return the original response.
  virtual Result<std::string> apply(Index index, std::string_view command) = 0;

  // Returns a hash of the results of all applied commands, including those in the open transaction. Snapshots must
  // preserve it. Nodes compare it to detect divergence (state_hash_checker.h).
  virtual std::uint64_t running_hash() const { return 0; }

  // Returns true if the command frees space or is too urgent to reject when the disk is nearly full. Called on any
  // thread.
  virtual bool is_allowed_on_full_disk(std::string_view /*command*/) const { return false; }

  // Called on the leader for commands from other nodes, so that changes carry the leader's time. Returns a replacement
  // command, or nullopt to keep the original.
  virtual std::optional<std::string> restamp_command(std::string_view /*command*/, Timestamp /*now*/) const {
    return {};
  }

  // Returns the bytes that Log::propose() appends to each command to identify the proposing node. Called on any thread.
  virtual std::string encode_proposer_field(const NodeId& /*node*/) const { return {}; }

  // Called on the leader for commands from observers. Returns the command to propose, or an error if observers are not
  // allowed to propose it.
  virtual Result<std::string> sanitize_observer_command(std::string_view command, const NodeId& /*observer*/,
                                                        Timestamp /*now*/) const {
    return std::string(command);
  }

  // Makes everything applied since the last call visible to readers, then runs `on_visible` exactly once, on any
  // thread. The commands need not be in the state machine's file yet, because they are durable in the log. On error,
  // `on_visible` must never run, and roll_back() follows.
  virtual Result<> deliver_to_readers(std::move_only_function<void()> on_visible) = 0;
  // Commits the open transaction, which may span many delivered batches, and advances last_applied().
  virtual Result<> commit() = 0;
  // Undoes everything since the last commit(). Commands that were delivered already are applied and delivered again.
  virtual void roll_back() = 0;

  // A consistent view of the state as of begin_snapshot(). Later commands do not affect it.
  class Snapshot {
   public:
    virtual ~Snapshot() = default;
    virtual AppliedPosition last_applied() const = 0;
    virtual std::uint64_t size_bytes() const = 0;  // approximate size of the file
    virtual Result<> write(const Path& file) = 0;  // Creates `file`. Called at most once, on any thread.
    // Called instead of write(). Syncs the state machine's own file, so that at least this state survives a power
    // failure.
    virtual Result<> sync_live_state_file() = 0;
  };
  // requires: every applied command has been committed with commit()
  virtual Result<std::unique_ptr<Snapshot>> begin_snapshot() = 0;
  // Replaces the state with the snapshot in `file`. Must leave the file in place.
  virtual Result<> restore(const Path& file) = 0;
};

struct Peer {
  NodeId id;
  std::string address;  // host:port
  friend bool operator==(const Peer&, const Peer&) = default;
};

// All members replicate the log and serve clients. A joining member becomes a voter automatically once it has caught
// up.
enum class MemberType { voter, observer, joining };
std::string_view to_string(MemberType type) noexcept;

struct Options {
  Path directory;  // Created if missing. No other process may use it.
  NodeId node_id = 1;
  std::string advertise_address = "127.0.0.1:7848";  // The host:port at which other nodes reach this one.
  std::string site{};                                // The site where this node runs; empty for the default site.
  std::vector<Peer> initial_peers;  // The initial members, including this node; empty for a cluster of one.
  bool join_existing = false;       // A node without a log waits to be added instead of forming a cluster.
  // If set, a node without a log requests to be added as a voter or an observer (Status::join_requests).
  std::optional<MemberType> join_as{};
  bool observer_only = false;  // This node lacks the voters' secrets, so it never gets a vote.
  // Starts a new cluster from a backup instead of empty (LogCallbacks::on_ready_to_restore_backup). Must be the same on
  // all `initial_peers`.
  bool restore_from_backup = false;
  // If the state machine is empty, fetches the state from another node instead of trusting the local snapshot. A sole
  // voter then fails to open with `corruption`.
  bool fetch_state_from_peers = false;
  std::string listen_address;  // The host:port to listen on for peers. Defaults to `address`.
  // The shared secret with which nodes authenticate each other. Required if there are peers.
  std::string cluster_secret;
  std::string previous_cluster_secret{};                 // If set, also accepted on incoming connections.
  std::string encryption_public_key{};                   // Announced to peers; see Status::MemberStatus.
  Path tls_certificate_file, tls_key_file, tls_ca_file;  // For peer connections. Set all three or none.
  std::chrono::milliseconds election_timeout{1000};
  std::chrono::milliseconds heartbeat_interval{100};
  // A snapshot is taken after this many bytes of commands. The threshold grows with the size of the last snapshot, up
  // to fourfold. It also grows by one eighth for each member with a smaller ID, which staggers the nodes' snapshots.
  // Entries stay in memory until then, except on a single node.
  std::uint64_t snapshot_threshold_bytes = 64u << 20;
  unsigned snapshot_threshold_entries = 0;  // If nonzero, this many entries also trigger a snapshot.
  // A state larger than this is copied only when another node needs it. Otherwise the state machine's own file serves
  // as the snapshot.
  std::uint64_t max_snapshot_copy_bytes = 256u << 20;
  unsigned trailing_entries = 1024;  // Entries retained after a snapshot, for lagging peers.
  // With less free disk space, only commands that pass StateMachine::is_allowed_on_full_disk() are accepted.
  std::uint64_t min_free_bytes = 64u << 20;
  // Called on the log thread when there is no space even for those commands. It may free some.
  std::function<void()> on_disk_full{};
  // Receives clock samples from peers, and supplies the time for their commands. Must outlive the log. If null, clocks
  // are not compared.
  SynchronizedClock* clock = nullptr;
  std::chrono::milliseconds reopen_delay{1000};  // Doubles with each consecutive failure, up to eightfold.
  std::uint64_t max_pending_bytes = 256u << 20;  // Beyond this, new proposals fail with `exhausted`.
  std::stop_token stop_token{};  // Aborts snapshot reads and writes, which then fail with `unavailable`.
};

enum class Role { unavailable, follower, candidate, leader };
std::string_view to_string(Role role) noexcept;

// A change of the members or of the leader.
struct MembershipChange {
  enum class Kind {
    add_voter,
    add_observer,
    promote,
    demote,
    remove,
    update_address,  // The leader does this automatically when a node reports a new address.
    // Transfers to `node_id` or, if that is empty, to the voter with the longest log. The target must not have lost its
    // state.
    transfer_leadership,
    step_down,  // Transfers from this node to the voter with the longest log. No effect on a follower.
  };
  Kind kind = Kind::add_voter;
  NodeId node_id;
  std::string address;  // Used by add_voter, add_observer and update_address.
};

// An operation that this node has started but not finished.
struct PendingWork {
  enum class Kind {
    write,   // Writing to the local log.
    apply,   // Applying committed commands to the state.
    commit,  // Waiting for a majority to store an entry of the local log.
  };
  Kind kind = Kind::write;
  std::chrono::milliseconds age{};
};
std::string_view to_string(PendingWork::Kind kind) noexcept;

// A copy of the status that the log thread last published. `oldest_pending_work`, `stalled` and `left_behind` are
// computed on request, so they stay accurate while that thread hangs.
struct Status {
  Role role = Role::unavailable;
  NodeId node_id, leader_id;
  std::string leader_address;
  Term term = 0;
  Index first_index = 0, last_index = 0, commit_index = 0, applied_index = 0;
  Term last_term = 0;           // The term of the entry at `last_index`.
  Index snapshot_index = 0;     // index of the last snapshot
  std::uint64_t log_bytes = 0;  // on disk
  std::uint64_t snapshot_bytes = 0;
  std::uint64_t election_count = 0, snapshots_taken = 0, proposal_count = 0, failed_proposal_count = 0;
  std::uint64_t pending_proposal_count = 0;
  std::string error;                  // Why the log is unavailable; otherwise empty.
  std::string bootstrap_wait_reason;  // Describes what a node without a log is waiting for.
  struct MemberStatus {
    NodeId id;
    std::string address;
    MemberType type;
    std::string site{};                   // Stored in the log, so it is known even while the member is disconnected.
    std::string encryption_public_key{};  // From the member's Options; empty while it is disconnected.
    // The member's own Status flags, or false without a recent report. The leader gets reports from all members, and
    // other nodes from the voters and their own site.
    bool slow = false, stalled = false, left_behind = false;
    // Only the leader knows the following about other members.
    bool reachable = false;
    Index match_index = 0;  // last index on the disk of this member
  };
  std::vector<MemberStatus> members;
  StateMachine::CommandVersions command_versions;  // This node's versions.
  std::uint64_t max_common_command_version = 0;    // The latest that all members support; 0 if any is disconnected.
  std::vector<NodeId> diverged_members;            // Members whose running hash differs from ours at the same index.
  std::vector<ClockSkew> clock_skews;              // members whose clocks differ from those of the others
  // True if local reads may miss changes that other nodes have acknowledged: there is no leader, it has been silent for
  // an election timeout, or this node still lacks entries that were committed when it found the leader. Always false on
  // a sole voter.
  bool stale = true;
  // True if clients should use other nodes while this one fetches what it missed. That is the case:
  // * after startup, including the search for a leader, which lasts a few election timeouts or as long as a majority is
  //   reachable;
  // * after an interruption, if catching up exceeds an election timeout and another node of the site is up to date.
  // An observer that reaches no voter searches for only one election timeout, and never diverts clients once it has
  // served them.
  bool catching_up = false;
  // True if Log::is_local_read_stale() has held for ten leases while another node of the site is up to date. Clients
  // should use other nodes.
  bool left_behind = false;
  std::optional<PendingWork> oldest_pending_work{};
  // True if `oldest_pending_work` is older than two election timeouts (at least two seconds). Changes cannot complete
  // on a stalled node, or on any node if the leader is stalled.
  bool stalled = false;
  // True if a majority of the voters write or apply much faster (latency_monitor.h). A slow node leads only if no other
  // can. If its site has a faster node, it counts as stale and changes do not wait for it.
  bool slow = false;
  // The leader has reported that this node is no longer a member: its data is not updated any more.
  bool removed = false;
  // A connected node that has no log and wants to become a member. To accept it, call Log::change_membership().
  struct JoinRequest {
    NodeId id;
    std::string address;
    MemberType member_type = MemberType::voter;
    bool can_vote = true;  // False if the node is NodeInfo::observer_only.
    friend bool operator==(const JoinRequest&, const JoinRequest&) = default;
  };
  std::vector<JoinRequest> join_requests{};
  // Set while so many voters have returned with empty directories that no leader can be elected. It contains the
  // Log::read_quorum_recovery_code() of the best survivor. Its message is also in `error`.
  std::optional<Error> quorum_loss_error{};
};

// Error details with which propose() guarantees that the command is not in the log and never will be.
inline constexpr std::string_view kNotAppliedErrorDetails = R"({"changed":false})";
bool is_definitely_not_applied(const Error& error);

// Hooks for metrics and events. All are called on the log thread.
struct LogCallbacks {
  // The time from the proposal of a command until its delivery.
  std::function<void(std::chrono::nanoseconds)> on_committed = [](auto) {};
  // The time to apply and deliver one batch, and its number of commands.
  std::function<void(std::chrono::nanoseconds, std::size_t)> on_applied = [](auto, auto) {};
  // The time to write one batch of entries to the disk.
  std::function<void(std::chrono::nanoseconds)> on_entries_written = [](auto) {};
  // Called when this node gains or loses leadership.
  std::function<void(bool is_leader, Term term)> on_leadership_changed = [](auto, auto) {};
  // Called when most members reject this node for a reason that it cannot fix. The node should stop.
  std::function<void(const Error&)> on_rejected_by_peers = [](auto&) {};
  // Called when the running hash at this index differs from the majority's. The node must stop serving its state. The
  // call repeats until the log is closed.
  std::function<void(Index)> on_state_diverged = [](auto) {};
  // With Options::restore_from_backup, called once on the first initial member when all of them are connected and have
  // no log. The others wait until it returns with a log from Log::create_from_snapshot().
  std::function<void()> on_ready_to_restore_backup = [] {};
};

// A query to another member; see Log::query_peer().
struct PeerQuery {
  static constexpr std::size_t kMaxBytes = 256u << 10;  // Limits both the query and its response.
  NodeId target_node;
  std::string payload;
  std::size_t max_response_bytes = 0;  // A larger response makes the query fail.
  NodeId origin_node{};                // Set by the receiver.
};

class LogThread;
class Replica;

// Thread-safe. Requests work on any node, not only the leader. Methods that take a callback do not block, and may run
// it before they return. The static methods block on disk I/O.
class Log {
 public:
  using ResponseCallback = std::move_only_function<void(Result<std::string>)>;
  using DoneCallback = std::move_only_function<void(Result<>)>;
  using Timeout = std::chrono::milliseconds;  // Measured from the call.

  // Opens the log and starts the log thread. Blocks until the log has been read and, in a cluster of one, all committed
  // entries have been applied. `state_machine` must outlive the log. Errors include:
  //   corruption   the state is ahead of the log or belongs to another log; the message says what to do
  //   conflict     the directory belongs to another node ID
  //   unavailable  the disk is full, or permission is denied
  static Result<std::unique_ptr<Log>> open(Options options, StateMachine& state_machine, LogCallbacks callbacks = {});
  // Stops and joins the log thread. Pending proposals fail with `unavailable`.
  ~Log();

  // Replicates and applies `command`, proposing it again if the leader changes. Runs `on_response` exactly once, on any
  // thread. On success it receives the result of StateMachine::apply(), after the change is visible on this node and
  // has propagated (see site_propagated_index()).
  //
  // Fails with `unavailable` (no leader in time, disk failure, shutdown), `exhausted` or `timeout`. After `unavailable`
  // or `timeout` the outcome is unknown, unless is_definitely_not_applied().
  //
  // Like read_barrier() and change_membership(), it fails before the timeout if this node has had no leader for longer
  // than an election takes, cannot reach a majority, or is behind its site with a disk that has hung for an election
  // timeout.
  void propose(std::string command, Timeout timeout, ResponseCallback on_response);

  // Runs `callback` once, on any thread, when this node has delivered everything that any node acknowledged before the
  // call. A read after that is linearizable (ReadIndex, section 6.4 of Ongaro's thesis). Fails with `unavailable` if no
  // leader responds in time.
  void read_barrier(Timeout timeout, DoneCallback callback);
  // Returns true if a read without read_barrier() may miss a change: Status::stale is set, or this node has no read
  // lease. Costs at most one clock read.
  bool is_local_read_stale() const noexcept;

  // Returns the latest entry for which StateMachine::deliver_to_readers() was called. Lock-free.
  Index delivered_index() const noexcept;
  // Returns the index up to which every other node of this site has delivered, or else knows that it is stale
  // (read_lease.h). Returns the maximum Index if the site has no other node. Lock-free.
  Index site_propagated_index() const noexcept;
  // Runs `callback` once, on any thread, when `index` has propagated or the log stops. The wait is at most slightly
  // longer than a lease.
  // requires: index <= delivered_index()
  void notify_when_propagated(Index index, std::move_only_function<void()> callback);
  // Returns true if this node is the only member, so that no other can have acknowledged a newer change. Lock-free.
  bool is_single_node() const noexcept;
  // Returns true if this node is an observer, or can only join as one. Lock-free.
  bool is_observer() const noexcept;

  // Forwards a client's request to the leader's ForwardHandler. Runs `on_response` once, on any thread, with the
  // handler's response, after everything that the leader had delivered by then is delivered here and has propagated.
  // Fails like propose(), but never resends a request that the leader may have started.
  void forward_request(std::string request, Timeout timeout, ResponseCallback on_response);
  // Sets the handler for forwarded requests. Null, the default, rejects them. Once this returns, the previous handler
  // is no longer called.
  //
  // The handler runs on the log thread and must not block. It may call `on_response` at most once, on any thread, while
  // the log exists. The observer retries after `unavailable` with kNotAppliedErrorDetails.
  using ForwardHandler = std::function<void(const NodeId& from, std::string request, ResponseCallback on_response)>;
  void set_forward_handler(ForwardHandler handler);

  // Runs `callback` once, when the change is committed or the new leader has taken over. The change is queued while
  // another is in progress. An impossible change fails with `invalid_argument`, `not_found` or `already_exists`. After
  // `timeout` or `unavailable` the outcome is unknown.
  void change_membership(MembershipChange change, Timeout timeout, DoneCallback callback);

  // Queries another member for data that is not in the log. Runs `on_response` once, on the log thread, with the result
  // of that node's QueryHandler. Any failure is reported as `unavailable`, immediately if the node is known to be down.
  void query_peer(PeerQuery query, Timeout timeout, ResponseCallback on_response);
  // Sets the handler for queries from other members, which fail until then. It runs on a dedicated thread, one query at
  // a time, until the log is destroyed.
  using QueryHandler = std::function<Result<std::string>(const NodeId& origin_node, std::string_view query)>;
  void set_query_handler(QueryHandler handler);

  // Runs `callback` once, on the log thread, when the state machine has committed everything delivered before the call.
  // Under load, its transaction otherwise stays open for many batches. Fails with `unavailable` if a failure closes the
  // log first.
  void flush(DoneCallback callback);
  // Like the overload above, but blocks, and fails with `timeout` if that takes too long. Returns immediately if there
  // is nothing to flush. Must not be called on the log thread.
  Result<> flush(std::chrono::milliseconds timeout = std::chrono::seconds(10));

  // Reloads the TLS files for new peer connections. On error, the old ones stay in use.
  Result<> reload_tls();
  // Returns when this node's certificate expires, or nullopt if none is configured.
  std::optional<Timestamp> certificate_expiry() const;

  Status status() const;
  // Requests a snapshot without waiting for it. Log segments that end two or more entries before it are then removed,
  // even if other members still need them. The next entry starts a new segment.
  void request_snapshot();

  // Identifies a log entry, ordered by term and then index. Among several nodes, the one with the greatest last entry
  // has everything acknowledged by any majority that it was part of (section 5.4.1 of the Raft paper).
  struct EntryId {
    Term term = 0;
    Index index = 0;
    friend auto operator<=>(const EntryId&, const EntryId&) = default;
  };
  // Returns the last entry in a stopped node's log. Changes nothing, apart from crash recovery. Fails with `not_found`
  // if there is no log, and with `conflict` if the directory belongs to another node ID.
  static Result<EntryId> read_last_entry_id(const Options& options);
  // What force_new_cluster() does with the other members. With `rejoin` they stay members without a vote, so they join
  // automatically once wiped, while their old directories are rejected.
  enum class PeerRecoveryMode { remove, rejoin };
  // Makes a stopped node the sole voter, after its cluster has permanently lost a majority. Returns the last entry of
  // its log. Entries that only the lost nodes had are gone. The other nodes must be wiped and join again. Fails like
  // read_last_entry_id().
  static Result<EntryId> force_new_cluster(const Options& options,
                                           PeerRecoveryMode peer_mode = PeerRecoveryMode::remove);
  // Returns a code that identifies a stopped node, its directory and its last entry. Any new entry changes it, as does
  // force_new_cluster(), so it is valid only once. Fails like read_last_entry_id().
  static Result<std::string> read_quorum_recovery_code(const Options& options);
  // Creates a log for a stopped node that starts with a snapshot at `last_entry`. `snapshot_file` is a file written by
  // the state machine, and is moved into the directory. Fails with `already_exists` if there is a log.
  //
  // All initial members must do this with the same `restore_id` and `last_entry`, or they reject each other. With
  // Options::restore_from_backup only this node does, and it is the sole voter until the others have caught up.
  static Result<> create_from_snapshot(const Options& options, const Path& snapshot_file, std::string_view restore_id,
                                       const EntryId& last_entry);

 private:
  explicit Log(std::unique_ptr<LogThread> thread);
  std::unique_ptr<LogThread> thread_;
  Replica& replica_;  // Owned by thread_.
};

}  // namespace cc::consensus
