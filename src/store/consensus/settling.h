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
#include <mutex>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "store/consensus/log.h"
#include "store/consensus/pace.h"

namespace cc::consensus {

// Exchanged within a site, between voters, and between the leader and every member.
struct ProgressReport {
  Index delivered = 0;
  Mono sent{};  // by the sender's clock
  // The receiver's clock showed at least this when the report was sent. Zero: unknown.
  Mono sent_after{};
  Term follows = 0;     // the sender follows the receiver in this term; 0: it does not
  Index committed = 0;  // from a leader that a majority has confirmed within a lease: its commit index. Otherwise 0
  bool current = false;
  bool waits = false;  // the sender has clients that wait: it wants a report after each delivery
  bool slow = false, stalled = false, left_behind = false;  // as in Status
  WorkTimes times{};                                        // Pace::longest()
  friend bool operator==(const ProgressReport&, const ProgressReport&) = default;

  // False while the log of the sender is closed, or it has no state.
  bool has_open_log() const { return delivered != 0; }
};

// The newest settled entry, and those who wait for a later one. Thread-safe; it may outlive the log.
class SettledIndex {
 public:
  static constexpr Index kAll = std::numeric_limits<Index>::max();  // there is no node to wait for

  // `wake` asks for Settling::run() soon. It is not called after set(kAll).
  explicit SettledIndex(std::function<void()> wake) : wake_(std::move(wake)) {}

  Index get() const noexcept { return index_.load(std::memory_order_acquire); }
  // Runs `then` once: at once if `index` is settled, otherwise in set().
  void when_reached(Index index, std::move_only_function<void()> then);
  void set(Index index);
  // Whether anyone had to wait since the last call. `wake_for_next`: the next one who waits wakes the log thread.
  bool take_demand(bool wake_for_next);

 private:
  std::atomic<Index> index_ = kAll;
  std::mutex mutex_;  // guards the members below, and changes of index_
  const std::function<void()> wake_;
  std::multimap<Index, std::move_only_function<void()>> waiting_;
  bool demanded_ = false, wakes_ = true;
};

// Log thread only, except where it says otherwise. Has no clock and no network of its own.
class Settling {
 public:
  using Send = std::function<void(const NodeId& to, const ProgressReport& report)>;
  Settling(std::shared_ptr<SettledIndex> settled, Send send) : settled_(std::move(settled)), send_(std::move(send)) {}

  // A site without voters is further from the leader, so its lease is longer.
  static Mono::duration lease_for(const Options& options, bool site_has_voters);

  struct Other {
    NodeId node;
    bool same_site = false, votes = false;
    friend bool operator==(const Other&, const Other&) = default;
  };
  void set_members(const std::vector<Other>& others, Mono::duration lease);
  void received(const NodeId& from, const ProgressReport& report, Mono now);
  void connection_lost(const NodeId& node);

  // The last report on the present connection, however old; null: there is none.
  const ProgressReport* last_report(const NodeId& node) const;
  Mono last_heard(const NodeId& node) const { return links_.at(node).connection.heard_at; }  // requires: there is one
  // The last report, unless the node has been silent for longer than a lease.
  const ProgressReport* recent_report(const NodeId& node) const;

  struct Situation {
    Index delivered = 0;  // requests that arrive from now on see it
    Index visible = 0;    // so do those that have arrived before. It includes the entries that are no commands
    NodeId leader{};      // empty: there is none, or this node leads
    bool leads = false, votes = false;
    Term term = 0;
    Index committed = 0;  // on a leader that has committed an entry of its own term; otherwise 0
    bool slow = false, stalled = false;
    WorkTimes times{};
    bool closed = false;  // its log is closed, and the others go on without it
  };
  // In each turn, and at least twelve times in a lease: renews the lease, settles entries, and sends reports.
  void run(const Situation& situation, Mono now);

  // --- any thread; also true while the log thread hangs, or the log is closed ---
  bool current(const Clock& clock) const noexcept {
    const Mono until = current_until_.load(std::memory_order_acquire);
    return until == Mono::max() || clock.now() < until;
  }
  void arrived(const NodeId& from, const ProgressReport& report, Mono now);  // before received()
  // This node is not current, and another node of its site is.
  bool is_behind_its_site(Mono now) const { return behind_for(now).has_value(); }
  bool is_left_behind(Mono now) const;  // that has lasted for many leases

 private:
  struct Lease {
    Index committed = 0;  // nothing else was committed at `begins`
    Mono begins{};
  };
  struct Delivery {
    Index index = 0;
    Mono at{};
  };
  struct Connection {
    std::optional<ProgressReport> heard;  // the last one
    Mono heard_at{};
    Mono::duration silent_for{};  // without the time for which this thread has not run
    ProgressReport last_sent;
  };
  struct Link {
    bool same_site = false, votes = false;
    Connection connection;
  };

  bool is_heard(const Connection& connection) const { return connection.heard && connection.silent_for < timeout(); }
  Mono::duration timeout() const;
  Mono::duration interval() const;
  std::optional<Mono> confirmed_at(Term term, Mono now) const;
  void renew_lease(const Situation& situation, Mono now);
  void settle(Index delivered, Mono now);
  void report(const Situation& situation, Index committed, Mono now);
  std::optional<Mono::duration> behind_for(Mono now) const;

  const std::shared_ptr<SettledIndex> settled_;
  const Send send_;
  std::vector<Other> others_;
  std::map<NodeId, Link> links_;
  std::atomic<Mono::duration> lease_ = Mono::duration{};
  Mono ran_{};

  std::deque<Lease> offered_;  // leases whose entries this node lacks, oldest first
  Mono lease_until_{};
  Mono resumes_{};            // leases that begin earlier do not make this node current
  bool steps_aside_ = false;  // it is slow, and has given up its lease
  std::atomic<Mono> current_until_ = Mono::max();
  std::atomic<Mono> was_current_at_ = Mono{};

  std::deque<Delivery> recent_;  // this node's deliveries after `overdue_`, oldest first
  Index overdue_ = 0;            // delivered for so long that no node is waited for
  Mono waits_until_{};           // ProgressReport::waits

  mutable std::mutex site_mutex_;  // guards the members below, and changes of others_
  // Reports of current nodes of this site have arrived from the first time until the second, without a long pause.
  Mono site_current_since_{}, site_current_at_{};
};

}  // namespace cc::consensus
