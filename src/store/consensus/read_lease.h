// Read leases let a client read its own write on any node of its site, although reads are local (decision 0046).
//
// The nodes of a site report their delivered index to each other. An entry has *propagated* once the others have it
// too, or this node has waited longer than a lease. Clients are notified only of propagated entries. A node is *up to
// date* while it has everything that was committed one lease ago. So a node that lacks a propagated entry is not up to
// date, and knows it.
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
  // A lower bound on the receiver's clock at the time of sending, or zero if unknown.
  SteadyTime receiver_clock_lower_bound{};
  Term follower_term = 0;  // The term in which the sender follows the receiver, or 0.
  Index commit_index = 0;  // Nonzero only from a leader that a majority has confirmed within a lease.
  bool is_up_to_date = false;
  bool has_waiters = false;  // Clients are waiting on the sender, so it wants a report after each delivery.
  bool slow = false, stalled = false, persistently_stale = false;  // as in Status
  Latencies latencies{};                                           // LatencyMonitor::max_latencies()
  friend bool operator==(const ProgressReport&, const ProgressReport&) = default;

  // False while the log of the sender is closed, or it has no state.
  bool is_sender_available() const { return delivered_index != 0; }
};

// Holds the propagated index and the callbacks waiting for it to advance. Thread-safe, and may outlive the log.
class PropagationTracker {
 public:
  static constexpr Index kAllPropagated = std::numeric_limits<Index>::max();  // there is no node to wait for

  // `wake_event_loop` must schedule a ReadLease::update(). It is called with the lock held, and never while the index
  // is kAllPropagated.
  explicit PropagationTracker(std::function<void()> wake_event_loop) : wake_(std::move(wake_event_loop)) {}

  Index site_propagated_index() const noexcept { return index_.load(std::memory_order_acquire); }
  // Runs `callback` once: immediately if `index` has propagated, and otherwise from set_site_propagated_index().
  void notify_when_reached(Index index, std::move_only_function<void()> callback);
  void set_site_propagated_index(Index index);
  // Returns true if a callback has had to wait since the last call. If `wake_on_next_waiter`, the next one to wait
  // wakes the log thread.
  bool test_and_clear_waiter_flag(bool wake_on_next_waiter);

 private:
  std::atomic<Index> index_ = kAllPropagated;
  Mutex mutex_;  // also serializes changes of index_
  const std::function<void()> wake_;
  std::multimap<Index, std::move_only_function<void()>> waiters_ GUARDED_BY(mutex_);
  bool had_waiters_ GUARDED_BY(mutex_) = false;
  bool should_wake_ GUARDED_BY(mutex_) = true;
};

// Maintains this node's lease and the propagated index. Log thread only, unless noted otherwise. The caller supplies
// the time and the network.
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

  // Returns the last report on the current connection, however old, or null if there is none.
  const ProgressReport* last_report(const NodeId& node) const;
  // Returns when last_report(node) arrived, which must not be null.
  SteadyTime last_contact(const NodeId& node) const { return peer_states_.at(node).connection.received_at; }
  // Like last_report(), but returns null once the node has been silent for somewhat longer than a lease.
  const ProgressReport* find_unexpired_report(const NodeId& node) const;

  struct ReplicaState {
    Index delivered_index = 0;  // Visible to requests that arrive from now on.
    Index visible_index = 0;    // Visible to earlier requests too. Includes entries that are not commands.
    NodeId leader{};            // Empty if there is no leader, or this node is the leader.
    bool is_leader = false, is_voter = false;
    Term term = 0;
    Index commit_index = 0;  // Nonzero only on a leader that has committed an entry of its own term.
    bool slow = false, stalled = false;
    Latencies latencies{};
    bool log_closed = false;  // The log is closed, and the cluster continues without this node.
  };
  // Renews the lease, advances the propagated index and sends reports. Call in every poll, and at least twelve times
  // per lease.
  void update(const ReplicaState& state, SteadyTime now);

  // --- thread-safe, and accurate even while the log thread hangs or the log is closed ---
  bool is_up_to_date(const Clock& clock) const noexcept {
    const SteadyTime expires_at = up_to_date_until_.load(std::memory_order_acquire);
    return expires_at == SteadyTime::max() || clock.now() < expires_at;
  }
  // Call on the network thread, before the report is queued for on_report().
  void record_report_arrival(const NodeId& from, const ProgressReport& report, SteadyTime now);
  // Returns true if this node is not up to date but another node of its site is.
  bool is_behind_site_peers(SteadyTime now) const { return time_behind_site_peers(now).has_value(); }
  bool is_persistently_stale(SteadyTime now) const;  // True after ten leases of is_behind_site_peers().

 private:
  struct Lease {
    Index commit_index = 0;  // No later entry was committed as of `starts_at`.
    SteadyTime starts_at{};
  };
  struct Delivery {
    Index index = 0;
    SteadyTime delivered_at{};
  };
  struct Connection {
    std::optional<ProgressReport> last_received;
    SteadyTime received_at{};
    // Time since the peer's last report. Excludes our own stalls, which would make healthy peers look dead.
    SteadyTime::duration since_last_contact{};
    ProgressReport last_sent;
  };
  struct PeerState {
    bool same_site = false, is_voter = false;
    Connection connection;
  };

  bool is_active(const Connection& connection) const {
    return connection.last_received && connection.since_last_contact < peer_timeout();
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

  std::deque<Lease> offered_leases_;  // Leases whose entries are not visible here yet, oldest first.
  SteadyTime lease_expires_at_{};
  SteadyTime resumes_at_{};     // Leases that start earlier do not make this node up to date.
  bool lease_yielded_ = false;  // This node gave up its lease because it is slow.
  std::atomic<SteadyTime> up_to_date_until_ = SteadyTime::max();
  std::atomic<SteadyTime> last_up_to_date_at_ = SteadyTime{};

  std::deque<Delivery> recent_deliveries_;  // this node's deliveries after `overdue_index_`, oldest first
  Index overdue_index_ = 0;                 // Delivered so long ago that we no longer wait for any peer.
  SteadyTime has_waiters_until_{};          // ProgressReport::has_waiters

  mutable Mutex site_mutex_;  // also serializes changes of peers_
  // The start and end of the latest unbroken run of reports from up-to-date peers in this site.
  SteadyTime site_up_to_date_since_ GUARDED_BY(site_mutex_){};
  SteadyTime site_up_to_date_at_ GUARDED_BY(site_mutex_){};
};

}  // namespace cc::consensus
