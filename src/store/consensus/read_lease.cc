#include "store/consensus/read_lease.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/mutex.h"

namespace cc::consensus {
namespace {

// Shorter leases would often expire on a busy machine.
constexpr std::chrono::milliseconds kMinLease{500};
// A node that hangs delays changes by a lease, which must not exceed the timeout of clients.
constexpr std::chrono::milliseconds kMaxLease{2000};
// The log thread wakes four times in a heartbeat interval, and must be on time for its reports.
constexpr int kHeartbeatsPerLease = 3;
constexpr int kReportsPerLease = 5;
constexpr int kLeasesUntilLeftBehind = 10;
// After a client had to wait, more are likely to follow. They need not ask for reports first.
constexpr std::chrono::seconds kWaiterFlagTtl{1};

}  // namespace

// --- PropagationTracker ---

void PropagationTracker::notify_when_reached(Index index, std::move_only_function<void()> callback) {
  if (site_propagated_index() < index) {
    const MutexLock lock(mutex_);
    if (site_propagated_index() < index) {
      waiters_.emplace(index, std::move(callback));
      had_waiters_ = true;
      if (std::exchange(should_wake_, false)) wake_();
      return;
    }
  }
  callback();
}

void PropagationTracker::set_site_propagated_index(Index index) {
  if (index == site_propagated_index()) return;
  std::vector<std::move_only_function<void()>> due;
  {
    const MutexLock lock(mutex_);
    index_.store(index, std::memory_order_release);
    const auto later = waiters_.upper_bound(index);
    for (auto it = waiters_.begin(); it != later; it = waiters_.erase(it))
      due.push_back(std::move(it->second));
  }
  for (auto& callback : due)
    callback();
}

bool PropagationTracker::test_and_clear_waiter_flag(bool wake_on_next_waiter) {
  const MutexLock lock(mutex_);
  should_wake_ = wake_on_next_waiter;
  return std::exchange(had_waiters_, false);
}

// --- ReadLease ---

SteadyTime::duration ReadLease::lease_duration(const Options& options, bool site_has_voters) {
  const auto base = std::clamp(options.election_timeout / 2, kMinLease, kMaxLease);
  return std::max(base, kHeartbeatsPerLease * options.heartbeat_interval) * (site_has_voters ? 1 : 2);
}

SteadyTime::duration ReadLease::report_interval() const {
  return lease_duration_.load() / kReportsPerLease;
}

// A lease, plus a margin for the age of a report and for clock drift.
SteadyTime::duration ReadLease::peer_timeout() const {
  return lease_duration_.load() + 2 * report_interval();
}

void ReadLease::set_peers(const std::vector<PeerInfo>& peers, SteadyTime::duration lease) {
  lease_duration_ = lease;
  if (peers == peers_) return;
  std::erase_if(peer_states_,
                [&](const auto& link) { return std::ranges::find(peers, link.first, &PeerInfo::node) == peers.end(); });
  for (const PeerInfo& peer : peers) {
    PeerState& link = peer_states_[peer.node];
    link.same_site = peer.same_site;
    link.is_voter = peer.is_voter;
  }
  const MutexLock lock(site_mutex_);
  peers_ = peers;
}

void ReadLease::on_report(const NodeId& from, const ProgressReport& report, SteadyTime now) {
  const auto link = peer_states_.find(from);
  if (link == peer_states_.end()) return;
  Connection& connection = link->second.connection;
  if (!connection.last_received) connection.last_sent = {};  // earlier reports may have been lost
  connection.last_received = report;
  connection.received_at = now;
  connection.since_last_contact = {};
  // A time in the future was meant for an earlier process, on another machine.
  if (report.receiver_clock_lower_bound > now) connection.last_received->receiver_clock_lower_bound = {};
  // The lease begins when the report was sent, not when it arrives: it may have been on its way for long.
  if (link->second.is_voter && report.commit_index != 0 &&
      connection.last_received->receiver_clock_lower_bound != SteadyTime{})
    offered_leases_.push_back({.commit_index = report.commit_index, .starts_at = report.receiver_clock_lower_bound});
}

void ReadLease::on_disconnected(const NodeId& node) {
  if (const auto link = peer_states_.find(node); link != peer_states_.end()) link->second.connection = {};
}

const ProgressReport* ReadLease::last_report(const NodeId& node) const {
  const auto link = peer_states_.find(node);
  return link != peer_states_.end() && link->second.connection.last_received ? &*link->second.connection.last_received
                                                                             : nullptr;
}

const ProgressReport* ReadLease::find_unexpired_report(const NodeId& node) const {
  const auto link = peer_states_.find(node);
  return link != peer_states_.end() && is_active(link->second.connection) ? &*link->second.connection.last_received
                                                                          : nullptr;
}

void ReadLease::update(const ReplicaState& state, SteadyTime now) {
  const SteadyTime::duration elapsed = std::min(now - std::exchange(updated_at_, now), report_interval());
  if (!state.log_closed) {  // otherwise this node drops their reports
    for (PeerState& link : peer_states_ | std::views::values)
      link.connection.since_last_contact += elapsed;
  }
  // The leader gets its lease as the others do: only with the entries. Its followers can commit and deliver what its
  // own disk has not written yet. It offers leases to them also while it lacks entries itself.
  const auto confirmed = state.commit_index != 0 ? quorum_confirmed_at(state.term, now) : std::nullopt;
  const bool offers_leases = confirmed && now < *confirmed + lease_duration_.load();
  if (offers_leases) offered_leases_.push_back({.commit_index = state.commit_index, .starts_at = *confirmed});
  renew_lease(state, now);
  advance_propagated_index(state.delivered_index, now);
  if (!peer_states_.empty()) send_reports(state, offers_leases ? state.commit_index : 0, now);
}

// The latest time at which a majority of the voters was still in this leader's term. No other leader had been elected
// by then, so nothing was committed beyond this leader's commit index (section 6.4 of Ongaro's thesis).
std::optional<SteadyTime> ReadLease::quorum_confirmed_at(Term term, SteadyTime now) const {
  std::size_t voters = 1;
  std::vector<SteadyTime> times{now};
  for (const auto& [same_site, is_voter, connection] : peer_states_ | std::views::values) {
    if (!is_voter) continue;
    ++voters;
    if (connection.last_received && connection.last_received->follower_term == term)
      times.push_back(connection.last_received->receiver_clock_lower_bound);
  }
  if (times.size() <= voters / 2) return std::nullopt;
  std::ranges::sort(times, std::ranges::greater());
  return times[voters / 2];
}

void ReadLease::renew_lease(const ReplicaState& state, SteadyTime now) {
  const SteadyTime::duration lease = lease_duration_;
  SteadyTime expires_at = lease_expires_at_ == SteadyTime::max() ? SteadyTime{} : lease_expires_at_;
  for (; !offered_leases_.empty(); offered_leases_.pop_front()) {
    const auto [commit_index, starts_at] = offered_leases_.front();
    const bool is_visible = commit_index <= state.visible_index;
    if (!is_visible && now < starts_at + lease) break;
    if (is_visible) expires_at = std::max(expires_at, starts_at + lease);
  }
  if (state.log_closed) expires_at = {};  // the others no longer wait for this node
  if (peer_states_.empty() && state.is_leader)
    expires_at = SteadyTime::max();  // nothing is committed without this node
  // Peers stop waiting for a node that is slow or whose lease has expired, until its next report reaches them. It needs
  // the entries from that gap too, so only a lease that starts afterwards makes it up to date again.
  const auto is_better = [this](const PeerState& link) {
    return link.same_site && is_active(link.connection) && !link.connection.last_received->slow;
  };
  // A slow node gives up its lease only if that is of use to another node of its site.
  const bool had_yielded =
      std::exchange(lease_yielded_, state.slow && std::ranges::any_of(peer_states_ | std::views::values, is_better));
  const bool had_expired = lease_expires_at_ <= now;
  if (had_yielded || lease_yielded_ || (had_expired && now < expires_at)) resumes_at_ = now + report_interval() / 2;
  lease_expires_at_ = expires_at;
  const SteadyTime current_until = expires_at - lease < resumes_at_ ? SteadyTime{} : expires_at;
  // A thread that sees the lease must also see the entries that were made visible before it.
  up_to_date_until_.store(current_until, std::memory_order_release);
  if (now < current_until) last_up_to_date_at_.store(now, std::memory_order_relaxed);
}

// It is safe not to wait for the following peers, because each knows that it is not up to date:
// * A peer that has been silent for longer than a lease cannot have renewed it, since renewal needs its reports. The
//   exception is a broken link to this node alone, a known gap (decision 0046).
// * A peer that lacks an entry committed more than a lease ago has no lease.
// * A slow peer has itself reported that it gave up its lease.
void ReadLease::advance_propagated_index(Index delivered_index, SteadyTime now) {
  if (std::ranges::none_of(peer_states_ | std::views::values, &PeerState::same_site)) {
    recent_deliveries_.clear();
    overdue_index_ = delivered_index;
    return propagation_tracker_->set_site_propagated_index(PropagationTracker::kAllPropagated);
  }
  if (delivered_index > (recent_deliveries_.empty() ? overdue_index_ : recent_deliveries_.back().index))
    recent_deliveries_.push_back({.index = delivered_index, .delivered_at = now});
  for (; !recent_deliveries_.empty() && now - recent_deliveries_.front().delivered_at >= peer_timeout();
       recent_deliveries_.pop_front())
    overdue_index_ = recent_deliveries_.front().index;
  Index propagated = PropagationTracker::kAllPropagated;
  for (const auto& [same_site, is_voter, connection] : peer_states_ | std::views::values) {
    if (!same_site) continue;
    const auto& last_received = connection.last_received;
    const bool is_awaited = is_active(connection) && last_received->delivered_index >= overdue_index_ &&
                            (last_received->is_up_to_date || !last_received->slow);
    // Skip a peer only for entries delivered so far. It may be back before the next delivery.
    propagated = std::min(propagated, is_awaited                   ? last_received->delivered_index
                                      : recent_deliveries_.empty() ? overdue_index_
                                                                   : recent_deliveries_.back().index);
  }
  propagation_tracker_->set_site_propagated_index(propagated);
}

void ReadLease::send_reports(const ReplicaState& state, Index commit_index, SteadyTime now) {
  if (propagation_tracker_->test_and_clear_waiter_flag(now >= has_waiters_until_))
    has_waiters_until_ = now + kWaiterFlagTtl;
  const bool left_behind = is_persistently_stale(now);
  for (auto& [node, link] : peer_states_) {
    const bool follows = node == state.leader;
    if (!link.same_site && !state.is_leader && !follows && !(link.is_voter && state.is_voter)) continue;
    auto& [last_received, received_at, since_last_contact, last_sent] = link.connection;
    ProgressReport next{.delivered_index = state.delivered_index,
                        .sent_at = now,
                        .follower_term = follows ? state.term : 0,
                        .commit_index = commit_index,
                        .is_up_to_date = now < lease_expires_at_ && !lease_yielded_,
                        .has_waiters = link.same_site && now < has_waiters_until_,
                        .slow = state.slow,
                        .stalled = state.stalled,
                        .persistently_stale = left_behind,
                        .latencies = state.latencies};
    // The receiver's clock has advanced at least as much as ours since its report arrived. Clocks drift, so this bound
    // is used only for a short time.
    if (last_received && now - received_at < peer_timeout())
      next.receiver_clock_lower_bound = last_received->sent_at + (now - received_at);
    const bool is_awaited =
        last_received && last_received->has_waiters && last_sent.delivered_index < next.delivered_index;
    const bool has_changed =
        (next.has_waiters && !last_sent.has_waiters) || next.is_up_to_date != last_sent.is_up_to_date ||
        (next.receiver_clock_lower_bound != SteadyTime{} && last_sent.receiver_clock_lower_bound == SteadyTime{}) ||
        (next.commit_index != 0 && last_sent.commit_index == 0) || next.follower_term > last_sent.follower_term ||
        next.slow != last_sent.slow;
    if (!is_awaited && !has_changed && now - last_sent.sent_at < report_interval()) continue;
    last_sent = next;
    send_(node, next);
  }
}

// --- any thread ---

void ReadLease::record_report_arrival(const NodeId& from, const ProgressReport& report, SteadyTime now) {
  if (!report.is_up_to_date) return;
  const MutexLock lock(site_mutex_);
  const auto peer = std::ranges::find(peers_, from, &PeerInfo::node);
  if (peer == peers_.end() || !peer->same_site) return;
  if (now - site_up_to_date_at_ >= peer_timeout()) site_up_to_date_since_ = now;
  site_up_to_date_at_ = now;
}

std::optional<SteadyTime::duration> ReadLease::time_behind_site_peers(SteadyTime now) const {
  if (now < up_to_date_until_.load(std::memory_order_relaxed)) return std::nullopt;
  const MutexLock lock(site_mutex_);
  if (now - site_up_to_date_at_ >= peer_timeout()) return std::nullopt;
  return now - std::max(site_up_to_date_since_, last_up_to_date_at_.load(std::memory_order_relaxed));
}

bool ReadLease::is_persistently_stale(SteadyTime now) const {
  return time_behind_site_peers(now).value_or(SteadyTime::duration{}) > kLeasesUntilLeftBehind * lease_duration_.load();
}

}  // namespace cc::consensus
