// How a client reads a change at any node of its site, although reads ask no other node: decision 0046.
//
// The nodes of a site report to each other up to which entry they have delivered. An entry is *settled* at a node when
// the others have it, too, or the node has waited for longer than a lease. Clients are told only of settled entries.
// A node is *current* while it has all that was committed one lease ago. So a node that lacks a settled entry is not
// current, and knows it.
#pragma once

#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "store/consensus/latency_monitor.h"
#include "store/consensus/log.h"

namespace cc::consensus {

// Exchanged within a site, between voters, and between the leader and every member.
struct ProgressReport {
  Index delivered_index = 0;
  SteadyTime sent_at{};  // by the sender's clock
  // The receiver's clock showed at least this when the report was sent. Zero: unknown.
  SteadyTime min_receiver_time{};
  Term follower_term = 0;  // the sender follows the receiver in this term; 0: it does not
  Index commit_index = 0;  // from a leader that a majority has confirmed within a lease: its commit index. Otherwise 0
  bool is_up_to_date = false;
  bool has_waiters = false;  // the sender has clients that wait: it wants a report after each delivery
  bool slow = false, stalled = false, left_behind = false;  // as in Status
  Latencies latencies{};                                    // LatencyMonitor::longest()
  friend bool operator==(const ProgressReport&, const ProgressReport&) = default;

  // False while the log of the sender is closed, or it has no state.
  bool has_open_log() const { return delivered_index != 0; }
};

// The latest settled entry, and those who wait for a later one. Thread-safe; it may outlive the log.
class PropagationTracker {
 public:
  static constexpr Index kUnbounded = std::numeric_limits<Index>::max();  // there is no node to wait for

  // `wake` asks for ReadLease::update() soon. It is not called after set(kUnbounded).
  explicit PropagationTracker(std::function<void()> wake) : wake_(std::move(wake)) {}

  Index propagated_index() const noexcept { return index_.load(std::memory_order_acquire); }
  // Runs `callback` once: at once if `index` is settled, otherwise in set_propagated_index().
  void notify_when_reached(Index index, std::move_only_function<void()> callback);
  void set_propagated_index(Index index);
  // Whether anyone had to wait since the last call. `wake_on_next_waiter`: the next one who waits wakes the log thread.
  bool consume_had_waiters(bool wake_on_next_waiter);

 private:
  std::atomic<Index> index_ = kUnbounded;
  Mutex mutex_;  // also serializes changes of index_
  const std::function<void()> wake_;
  std::multimap<Index, std::move_only_function<void()>> waiters_ GUARDED_BY(mutex_);
  bool had_waiters_ GUARDED_BY(mutex_) = false;
  bool should_wake_ GUARDED_BY(mutex_) = true;
};

// Log thread only, except where it says otherwise. Has no clock and no network of its own.
class ReadLease {
 public:
  using SendFunction = std::function<void(const NodeId& to, const ProgressReport& report)>;
  ReadLease(std::shared_ptr<PropagationTracker> propagation_tracker, SendFunction send)
      : propagation_tracker_(std::move(propagation_tracker)), send_(std::move(send)) {}

  // A site without voters is further from the leader, so its lease is longer.
  static SteadyTime::duration lease_duration(const Options& options, bool site_has_voters);

  struct PeerInfo {
    NodeId node;
    bool same_site = false, is_voter = false;
    friend bool operator==(const PeerInfo&, const PeerInfo&) = default;
  };
  void set_peers(const std::vector<PeerInfo>& peers, SteadyTime::duration lease);
  void on_report(const NodeId& from, const ProgressReport& report, SteadyTime now);
  void on_disconnected(const NodeId& node);

  // The last report on the present connection, however old; null: there is none.
  const ProgressReport* last_report(const NodeId& node) const;
  SteadyTime last_contact(const NodeId& node) const {
    return peer_states_.at(node).connection.received_at;
  }  // requires: there is one
  // The last report, unless the node has been silent for longer than a lease.
  const ProgressReport* recent_report(const NodeId& node) const;

  struct ReplicaState {
    Index delivered_index = 0;  // requests that arrive from now on see it
    Index visible_index = 0;    // so do those that have arrived before. It includes the entries that are no commands
    NodeId leader{};            // empty: there is none, or this node leads
    bool is_leader = false, is_voter = false;
    Term term = 0;
    Index commit_index = 0;  // on a leader that has committed an entry of its own term; otherwise 0
    bool slow = false, stalled = false;
    Latencies latencies{};
    bool log_closed = false;  // its log is closed, and the others go on without it
  };
  // In each turn, and at least twelve times in a lease: renews the lease, settles entries, and sends reports.
  void update(const ReplicaState& state, SteadyTime now);

  // --- any thread; also true while the log thread hangs, or the log is closed ---
  bool is_up_to_date(const Clock& clock) const noexcept {
    const SteadyTime expires_at = up_to_date_until_.load(std::memory_order_acquire);
    return expires_at == SteadyTime::max() || clock.now() < expires_at;
  }
  void record_report_arrival(const NodeId& from, const ProgressReport& report, SteadyTime now);  // before on_report()
  // This node is not current, and another node of its site is.
  bool is_behind_site_peers(SteadyTime now) const { return time_behind_site_peers(now).has_value(); }
  bool is_left_behind(SteadyTime now) const;  // that has lasted for many leases

 private:
  struct Lease {
    Index commit_index = 0;  // nothing else was committed at `starts_at`
    SteadyTime starts_at{};
  };
  struct Delivery {
    Index index = 0;
    SteadyTime delivered_at{};
  };
  struct Connection {
    std::optional<ProgressReport> last_received;  // the last one
    SteadyTime received_at{};
    SteadyTime::duration idle_duration{};  // without the time for which this thread has not run
    ProgressReport last_sent;
  };
  struct PeerState {
    bool same_site = false, is_voter = false;
    Connection connection;
  };

  bool is_active(const Connection& connection) const {
    return connection.last_received && connection.idle_duration < peer_timeout();
  }
  SteadyTime::duration peer_timeout() const;
  SteadyTime::duration report_interval() const;
  std::optional<SteadyTime> quorum_confirmed_at(Term term, SteadyTime now) const;
  void renew_lease(const ReplicaState& state, SteadyTime now);
  void advance_propagated_index(Index delivered_index, SteadyTime now);
  void send_reports(const ReplicaState& state, Index commit_index, SteadyTime now);
  std::optional<SteadyTime::duration> time_behind_site_peers(SteadyTime now) const;

  const std::shared_ptr<PropagationTracker> propagation_tracker_;
  const SendFunction send_;
  std::vector<PeerInfo> peers_;
  std::map<NodeId, PeerState> peer_states_;
  std::atomic<SteadyTime::duration> lease_duration_ = SteadyTime::duration{};
  SteadyTime updated_at_{};

  std::deque<Lease> offered_leases_;  // leases whose entries this node lacks, oldest first
  SteadyTime lease_expires_at_{};
  SteadyTime resumes_at_{};     // leases that begin earlier do not make this node current
  bool lease_yielded_ = false;  // it is slow, and has given up its lease
  std::atomic<SteadyTime> up_to_date_until_ = SteadyTime::max();
  std::atomic<SteadyTime> last_up_to_date_at_ = SteadyTime{};

  std::deque<Delivery> recent_deliveries_;  // this node's deliveries after `overdue_index_`, oldest first
  Index overdue_index_ = 0;                 // delivered for so long that no node is waited for
  SteadyTime has_waiters_until_{};          // ProgressReport::has_waiters

  mutable Mutex site_mutex_;  // also serializes changes of peers_
  // Reports of current nodes of this site have arrived from the first time until the second, without a long pause.
  SteadyTime site_up_to_date_since_ GUARDED_BY(site_mutex_){};
  SteadyTime site_up_to_date_at_ GUARDED_BY(site_mutex_){};
};

}  // namespace cc::consensus
