// The replicated log: proposes commands, commits them by Raft, and applies them in order.
//
// One thread, the log thread, runs Raft, and calls the state machine. Commands are opaque bytes to the log. A
// single node is a group of one, on the same code path. Each node of a group accepts all requests, and forwards those
// that only the leader can handle.
//
// When the disk fails or is full, the log rejects all pending requests with `unavailable` and the reason. It stays
// readable, and tries to reopen itself until that works: no restart is needed.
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

// The id of a member in the Raft engine: drawn at random when a data directory is created, and never reused. A node
// that lost its data directory becomes a new member, because it no longer knows what it had voted for and acknowledged.
using MemberId = std::uint64_t;
using Index = std::uint64_t;
using Term = std::uint64_t;

// Applies the committed commands. Called on the log thread only, except Snapshot::write.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  struct AppliedPosition {
    Index index = 0;
    std::uint32_t crc = 0;  // CRC-32 of the last applied command
  };
  virtual AppliedPosition last_applied() const = 0;
  // Identifies the group that the state belongs to: equal on all its nodes, different for every other group; "" before
  // the first command. Nodes of different groups reject each other. Log thread only.
  virtual std::string cluster_id() const = 0;

  // Versions of the commands: the latest that this machine knows, and the latest that the group may use. Nodes exchange
  // them; a node that does not know the used version is rejected. Log thread only.
  struct CommandVersions {
    std::uint64_t supported = 0, active = 0;
    friend bool operator==(const CommandVersions&, const CommandVersions&) = default;
  };
  virtual CommandVersions command_versions() const { return {}; }

  // Applies one committed command, and returns the answer for its proposer. The same command may come again at another
  // index, if a leader failed after committing it and before answering: then it changes nothing and gets the first
  // answer again. After an error the log calls roll_back() and reopens itself.
  virtual Result<std::string> apply(Index index, std::string_view command) = 0;

  // A hash of the results of all applied commands, also of uncommitted ones. Snapshots contain it. The nodes compare
  // it: state_hash_checker.h.
  virtual std::uint64_t running_hash() const { return 0; }

  // Whether the command is accepted when the disk is nearly full, because it frees space or must not wait. Any thread.
  virtual bool is_allowed_on_full_disk(std::string_view /*command*/) const { return false; }

  // Called on the leader for commands of other nodes. A returned command replaces this one: the time of a change is
  // that of the leader, whichever node has received the request. Log thread only.
  virtual std::optional<std::string> correct_command_time(std::string_view /*command*/, Timestamp /*now*/) const {
    return {};
  }

  // What Log::propose() appends to each command of this node, so that the command names it. Any thread.
  virtual std::string encode_proposer_suffix(const NodeId& /*node*/) const { return {}; }

  // Called on the leader for commands of observers. Returns the command to be proposed, or why an observer may not
  // propose it. Log thread only.
  virtual Result<std::string> sanitize_observer_command(std::string_view command, const NodeId& /*observer*/,
                                                        Timestamp /*now*/) const {
    return std::string(command);
  }

  // Ends a batch: makes everything that was applied since the last one visible, then runs `callback` exactly once, on
  // any thread. The commands are durable in the log; the machine's own file need not have them yet. After an error
  // `callback` has not run and never will, and roll_back() follows.
  virtual Result<> deliver(std::move_only_function<void()> callback) = 0;
  // Commits the transaction, which may span many delivered batches: applied() includes them from now on.
  virtual Result<> commit() = 0;
  // Undoes everything since the last commit(). Commands that were delivered already are applied and delivered again.
  virtual void roll_back() = 0;

  // The state of the machine at the time of begin_snapshot(), without later commands.
  class Snapshot {
   public:
    virtual ~Snapshot() = default;
    virtual AppliedPosition last_applied() const = 0;
    virtual std::uint64_t size_bytes() const = 0;  // approximate size of the file
    virtual Result<> write(const Path& file) = 0;  // any thread, once; `file` is new
    // Instead of write(): guarantees that the machine's own file has at least this state, also after a power failure.
    virtual Result<> sync_in_place() = 0;
  };
  // requires: nothing is applied that is not committed
  virtual Result<std::unique_ptr<Snapshot>> begin_snapshot() = 0;
  // Replaces the state by that of a snapshot. The file stays.
  virtual Result<> restore(const Path& file) = 0;
};

struct Peer {
  NodeId id;
  std::string address;  // host:port
  friend bool operator==(const Peer&, const Peer&) = default;
};

// The role of a member in the group. All members replicate the log and serve clients. A joining member becomes a voter
// automatically as soon as it has caught up.
enum class MemberType { voter, observer, joining };
std::string_view to_string(MemberType type) noexcept;

struct Options {
  Path directory;  // created when absent; used by this process only
  NodeId node_id = 1;
  std::string address = "127.0.0.1:7848";
  std::string site{};          // name of the place where this node runs; empty: the default site
  std::vector<Peer> peers;     // members of a new group, this node included; empty: a group of one
  bool join_existing = false;  // with an empty directory, wait until a group adds this node; do not form one
  // With an empty directory, ask the group to add this node as a voter or an observer: Status::join_requests.
  std::optional<MemberType> join_as{};
  bool observer_only = false;  // it lacks the secrets of voters, so the others give it no vote
  // A new group begins with a backup, and is not formed empty: LogCallbacks::on_restore_allowed. The same on all
  // `peers`.
  bool restore_from_backup = false;
  // If the machine is empty, its state is fetched from another node, and not rebuilt from this node's snapshot, which
  // may be wrong. The only voter then fails to open, with `corruption`.
  bool fetch_state_from_peers = false;
  std::string listen_address;  // host:port to listen on for the other nodes; empty: `address`
  // Shared by all nodes of the group: they authenticate each other with it. Required when there are peers.
  std::string secret;
  std::string previous_secret{};        // also accepted from nodes that connect; empty: none
  std::string encryption_public_key{};  // told to the other nodes: Status::MemberStatus::encryption_public_key
  Path tls_certificate_file, tls_key_file, tls_ca_file;  // between nodes; all three or none
  std::chrono::milliseconds election_timeout{1000};
  std::chrono::milliseconds heartbeat_interval{100};
  // A snapshot is taken after so many bytes of commands since the last one. The limit grows with the size of the last
  // snapshot, up to four times, and by one eighth for each member with a smaller id, so that the nodes do not take
  // theirs at the same time. Until then the entries are in memory, unless this is the only node.
  std::uint64_t snapshot_threshold_bytes = 64u << 20;
  unsigned snapshot_threshold_entries = 0;  // or after so many entries; 0: no such limit
  // A larger state is copied only when another node needs the copy. Otherwise the log is truncated up to what the
  // machine's own file contains.
  std::uint64_t max_snapshot_copy_bytes = 256u << 20;
  unsigned trailing_entries = 1024;          // entries kept after a snapshot for slow peers
  std::uint64_t min_free_bytes = 64u << 20;  // below this, only essential proposals are accepted
  // Called by the log thread when there is not enough space even for essential proposals; may free some.
  std::function<void()> on_disk_full{};
  // Is told the clocks of the other nodes, and decides about the time of their commands; must outlive the log. Null:
  // clocks are not compared.
  SynchronizedClock* clock = nullptr;
  std::chrono::milliseconds reopen_delay{1000};  // delay after a failure; increases up to eight times this value
  std::uint64_t max_pending_bytes = 256u << 20;  // proposals in flight; further ones are rejected with `exhausted`
  std::stop_token stop{};  // once it is requested, reading and writing of snapshots ends early, with `unavailable`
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
    update_address,       // the leader does this itself when a node reports a new address
    transfer_leadership,  // leadership to `node_id`, or to the voter with the longest log; never to one that has lost
                          // its state
    step_down,            // this node transfers leadership to the voter with the longest log; no effect on a follower
  };
  Kind kind = Kind::add_voter;
  NodeId node_id;
  std::string address;  // add, add_observer, readdress
};

// Something that a node has begun and not finished.
struct PendingWork {
  enum class Kind {
    write,   // to the log on this node's disk
    apply,   // of committed commands to the state
    commit,  // an entry of this node's log waits for a majority
  };
  Kind kind = Kind::write;
  std::chrono::milliseconds age{};
};
std::string_view to_string(PendingWork::Kind kind) noexcept;

// A copy of the latest state of the log thread. Cheap. `oldest_pending_work`, `stalled` and `left_behind` are as of the
// call, so they are also true while that thread hangs.
struct Status {
  Role role = Role::unavailable;
  NodeId node_id, leader_id;
  std::string leader_address;
  Term term = 0;
  Index first_index = 0, last_index = 0, commit_index = 0, applied_index = 0;
  Term last_term = 0;           // of entry `last_index`
  Index snapshot_index = 0;     // index of the last snapshot
  std::uint64_t log_bytes = 0;  // on disk
  std::uint64_t snapshot_bytes = 0;
  std::uint64_t election_count = 0, snapshots_taken = 0, proposal_count = 0, failed_proposal_count = 0;
  std::uint64_t pending_proposal_count = 0;
  std::string error;        // the reason why it is unavailable; otherwise empty
  std::string wait_reason;  // what a node without a log waits for, as text
  struct MemberStatus {
    NodeId id;
    std::string address;
    MemberType type;
    std::string site{};  // its Options::site. It is in the log, so it is also known without a connection
    std::string encryption_public_key{};  // its Options::encryption_public_key; empty while it is not connected
    // Status::slow, stalled and left_behind of this member, by its last report. The leader gets those of all members;
    // other nodes those of the voters and of their site. False without a recent report.
    bool slow = false, stalled = false, left_behind = false;
    // Known to the leader only, for other nodes:
    bool reachable = false;  // heard from within the election timeout
    Index match_index = 0;   // last index on the disk of this member
  };
  std::vector<MemberStatus> members;
  StateMachine::CommandVersions command_versions;  // of this node
  std::uint64_t max_common_command_version = 0;    // latest version that all members know; 0: some are not connected
  std::vector<NodeId> diverged_members;  // members with another StateMachine::running_hash() at the same entry
  std::vector<ClockSkew> clock_skews;    // members whose clocks differ from those of the others
  // Reads on this node may be older than what other nodes have acknowledged: there is no leader, this node has not
  // heard from it for longer than the election timeout, or it does not have everything yet that was committed when it
  // found the leader. Always false on the only voter.
  bool stale = true;
  // Clients should use other nodes. After its start, the node looks for the leader, for a few election timeouts or
  // while it reaches a majority, and fetches what it has missed. The same after an interruption, if it takes longer
  // than an election timeout while another node of its site is current. An observer that reaches no voter waits one
  // election timeout, and it keeps the clients that it has.
  bool catching_up = false;
  // Clients should use other nodes: this one has been stale() for ten leases, and another node of its site is not.
  bool left_behind = false;
  std::optional<PendingWork> oldest_pending_work{};
  // `oldest_pending_work` is older than two election timeouts, and than two seconds. Changes do not complete at this
  // node now; neither at any other if the leader is stalled.
  bool stalled = false;
  // A majority of the voters writes or applies much faster (latency_monitor.h). A slow node does not lead if another
  // can. If its site has a faster node, it counts as stale(), and no change waits for it.
  bool slow = false;
  // The leader has reported that this node is no longer a member: its data is not updated any more.
  bool removed = false;
  // Connected nodes without a log that are no members, and ask to be added: by Log::change(), if the caller agrees.
  struct JoinRequest {
    NodeId id;
    std::string address;
    MemberType member_type = MemberType::voter;
    bool can_vote = true;  // false: NodeInfo::observer_only
    friend bool operator==(const JoinRequest&, const JoinRequest&) = default;
  };
  std::vector<JoinRequest> join_requests{};
  // Set while so many voters have returned with empty directories that no leader can be elected. It names the
  // Log::read_recovery_code() of the node with which to continue. Its sentence is also in `error`.
  std::optional<Error> quorum_loss_error{};
};

// Details of an error from propose(): the command is not in the log, and never will be.
inline constexpr std::string_view kNotAppliedErrorDetails = R"({"changed":false})";
bool is_definitely_not_applied(const Error& error);

// Durations, for metrics: called on the log thread.
struct LogCallbacks {
  // The time from the proposal of a command until its delivery.
  std::function<void(std::chrono::nanoseconds)> on_committed = [](auto) {};
  // The time to apply and deliver one batch, and its number of commands.
  std::function<void(std::chrono::nanoseconds, std::size_t)> on_applied = [](auto, auto) {};
  // The time to write one batch of entries to the disk.
  std::function<void(std::chrono::nanoseconds)> on_entries_written = [](auto) {};
  // This node began to lead in a term, or (false) no longer does.
  std::function<void(bool is_leader, Term term)> on_leadership_changed = [](auto, auto) {};
  // Most members reject this node, for a reason that it cannot fix by itself: it should stop.
  std::function<void(const Error&)> on_rejected_by_peers = [](auto&) {};
  // At this entry, the majority of the voters has another running hash: the node must stop serving its state. Repeated
  // until the log is closed.
  std::function<void(Index)> on_state_diverged = [](auto) {};
  // With Options::restore, once: all initial members are connected and have no log, and this node is the first of them.
  // The others wait until it returns with a log from create_from_snapshot().
  std::function<void()> on_restore_allowed = [] {};
};

// A question to another member: Log::query_peer().
struct PeerQuery {
  static constexpr std::size_t kMaxBytes = 256u << 10;  // of a question, and of an answer
  NodeId target_node;
  std::string payload;
  std::size_t max_response_bytes = 0;  // a longer answer counts as none
  NodeId origin_node{};                // set by the nodes that receive it
};

class LogThread;
class Replica;

class Log {
 public:
  using ResponseCallback = std::move_only_function<void(Result<std::string>)>;
  using DoneCallback = std::move_only_function<void(Result<>)>;
  using Timeout = std::chrono::milliseconds;  // from the time of the call

  // Opens the log and starts the log thread. Returns when what is on disk has been read and, in a group of one,
  // everything committed before the start has been applied, or when that failed:
  //   corruption  the state machine is ahead of the log or of another log; the message says what to do
  //   conflict    the directory belongs to another node id
  //   unavailable no room, no permission
  static Result<std::unique_ptr<Log>> open(Options options, StateMachine& state_machine, LogCallbacks callbacks = {});
  // Stops the log thread. Pending proposals are answered with `unavailable`.
  ~Log();

  // Any thread, any node. Runs `on_response` exactly once, on any thread: with the result of apply(), after deliver()
  // has made it visible on this node and it is propagated_index(); or with `unavailable` (no leader in time, disk
  // failure, shutdown), `exhausted` or `timeout`. After `unavailable` and `timeout` the outcome is unknown, unless
  // is_definitely_not_applied(). If the leader changes, the command is proposed again. A node that has had no leader
  // for longer than an election takes, or cannot reach a majority, does not wait for `timeout`; neither do
  // read_barrier() and change(). Nor do they wait at a node that is behind the others of its site, and whose disk has
  // not finished a write for an election timeout.
  void propose(std::string command, Timeout timeout, ResponseCallback on_response);

  // For linearizable reads. Any thread, any node: runs `callback` once, on any thread, when this node has delivered
  // everything that any node had acknowledged before the call; `unavailable` if no leader answered in time.
  void read_barrier(Timeout timeout, DoneCallback callback);
  // For reads without read_barrier(): Status::stale, or this node may lack what is settled at another node of its site.
  // Any thread; costs at most a look at the clock.
  bool is_stale() const noexcept;

  // The latest entry that StateMachine::deliver() was called for. Any thread; costs nothing.
  Index delivered_index() const noexcept;
  // Each other node of this site has delivered the entries up to here, or is stale(): read_lease.h. The greatest Index
  // if there is no other. Any thread; costs nothing.
  Index propagated_index() const noexcept;
  // Any thread. Runs `callback` once, on any thread, when `index` is settled, or the log stops. That takes little more
  // than a lease at most. requires: index <= delivered_index()
  void notify_when_propagated(Index index, std::move_only_function<void()> callback);
  // Whether this node is the only member of the group: no other node can have acknowledged a newer change. Any thread;
  // costs nothing.
  bool is_single_node() const noexcept;
  // Whether this node is an observer, or can only become one. Any thread; costs nothing.
  bool is_observer() const noexcept;

  // Passes the request of a client to the leader. Any thread: runs `on_response` once, on any thread, with what that
  // node's ForwardHandler has answered, after this node has delivered all that the other one had by then, and that is
  // settled. Errors: as propose(). But a request that a voter may have begun is not sent again.
  void forward_request(std::string request, Timeout timeout, ResponseCallback on_response);
  // Sets what handles forwarded requests; null refuses them, and is the default. It is called on the log thread, must
  // not block, and is not called any more when this returns. `on_response`: any thread, at most once, while the log
  // exists. After `unavailable` with kNotAppliedErrorDetails the observer tries again.
  using ForwardHandler = std::function<void(const NodeId& from, std::string request, ResponseCallback on_response)>;
  void set_forward_handler(ForwardHandler handler);

  // Any thread, any node: runs `callback` once when the change is committed, or the new leader leads; waits while
  // another change is in progress. invalid_argument, not_found or already_exists for an impossible change. After
  // `timeout` and `unavailable` the outcome is unknown.
  void change_membership(MembershipChange change, Timeout timeout, DoneCallback callback);

  // Asks another member for something that is not in the log. Any thread: runs `on_response` once, on the log thread,
  // with the result of that node's responder. Otherwise with `unavailable`, and at once if the node is known to be
  // down.
  void query_peer(PeerQuery query, Timeout timeout, ResponseCallback on_response);
  // Sets what answers the calls of other members; until then they fail. It runs on a thread of its own, for one call at
  // a time, until the log is destroyed.
  using QueryHandler = std::function<Result<std::string>(const NodeId& origin_node, std::string_view query)>;
  void set_query_handler(QueryHandler handler);

  // Waits until the machine has committed everything that was delivered before the call: under load it commits many
  // batches at once. Any thread: runs `callback` once, on the log thread; `unavailable` if the log is closed before
  // that because of a failure.
  void flush(DoneCallback callback);
  // The same, blocking; costs nothing when everything is committed. `timeout` when the machine takes longer than
  // `timeout`. Not on the log thread.
  Result<> flush(std::chrono::milliseconds timeout = std::chrono::seconds(10));

  // Any thread. Reads the TLS files again, for new connections between nodes. On an error the old files stay in use.
  Result<> reload_tls();
  // When this node's own certificate expires; nullopt without TLS. Any thread.
  std::optional<Timestamp> certificate_expiry() const;

  Status status() const;  // any thread
  // Any thread. Requests a snapshot, and does not wait for it. Segments of the log that end two or more entries before
  // it are then removed, whatever other members still need. The next entry begins a new segment.
  void request_snapshot();

  // The latest entry of a log. Among several nodes of a group, the one with the greatest value has everything that was
  // acknowledged by a majority that it was part of (section 5.4.1 of the Raft paper): terms are compared before
  // indexes.
  struct EntryId {
    Term term = 0;
    Index index = 0;
    friend auto operator<=>(const EntryId&, const EntryId&) = default;
  };
  // For a stopped node. Repairs what a crash left in the directory, and changes nothing else. not_found when there is
  // no log; conflict when the directory belongs to another node id.
  static Result<EntryId> read_last_entry_id(const Options& options);
  // For a stopped node whose group has permanently lost the majority of its voters: makes this node a group of one, and
  // returns the last entry of its log. Entries that only the lost nodes had are lost. The other nodes must be wiped and
  // join again. Fails like read_last_entry_id().
  // PeerRecoveryMode::rejoin: the other nodes stay members without a vote, as if they had returned with new
  // directories. So they join when they are empty, and their old directories are rejected.
  enum class PeerRecoveryMode { remove, rejoin };
  static Result<EntryId> force_new_cluster(const Options& options,
                                           PeerRecoveryMode peer_mode = PeerRecoveryMode::remove);
  // For a stopped node: a text that names the node, its directory and its last entry. No other directory has the same,
  // and neither has this one after force_new_cluster() or any other entry. Fails like read_last_entry_id().
  static Result<std::string> read_recovery_code(const Options& options);
  // For a stopped node without a log, when all nodes form a new group from the same backup: creates a log that begins
  // with a snapshot, as if entry `last_entry` had been applied last. `snapshot` is a file written by the machine, and
  // is moved. already_exists when there is a log. With Options::restore only this node restores: it is the only voter
  // until the other initial members have caught up.
  static Result<> create_from_snapshot(const Options& options, const Path& snapshot, const EntryId& last_entry);

 private:
  explicit Log(std::unique_ptr<LogThread> thread);
  std::unique_ptr<LogThread> thread_;
  Replica& replica_;  // of thread_
};

}  // namespace cc::consensus
