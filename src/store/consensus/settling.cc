#include "store/consensus/settling.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace cc::consensus {
namespace {

// With less, nodes on a busy machine would often not be current.
constexpr std::chrono::milliseconds kShortestLease{500};
// A node that hangs delays changes by a lease, which must not exceed the timeout of clients.
constexpr std::chrono::milliseconds kLongestLease{2000};
// The log thread wakes four times in a heartbeat interval, and must be on time for its reports.
constexpr int kHeartbeatsInALease = 3;
constexpr int kReportsInALease = 5;
constexpr int kLeasesUntilLeftBehind = 10;
// After a client had to wait, more are likely to follow. They need not ask for reports first.
constexpr std::chrono::seconds kDemandLasts{1};

}  // namespace

// --- SettledIndex ---

void SettledIndex::when_reached(Index index, std::move_only_function<void()> then) {
  if (get() < index) {
    const std::lock_guard lock(mutex_);
    if (get() < index) {
      waiting_.emplace(index, std::move(then));
      demanded_ = true;
      if (std::exchange(wakes_, false)) wake_();
      return;
    }
  }
  then();
}

void SettledIndex::set(Index index) {
  if (index == get()) return;
  std::vector<std::move_only_function<void()>> due;
  {
    const std::lock_guard lock(mutex_);
    index_.store(index, std::memory_order_release);
    const auto later = waiting_.upper_bound(index);
    for (auto at = waiting_.begin(); at != later; at = waiting_.erase(at))
      due.push_back(std::move(at->second));
  }
  for (auto& then : due)
    then();
}

bool SettledIndex::take_demand(bool wake_for_next) {
  const std::lock_guard lock(mutex_);
  wakes_ = wake_for_next;
  return std::exchange(demanded_, false);
}

// --- Settling ---

Mono::duration Settling::lease_for(const Options& options, bool site_has_voters) {
  const auto usual = std::clamp(options.election_timeout / 2, kShortestLease, kLongestLease);
  return std::max(usual, kHeartbeatsInALease * options.heartbeat_interval) * (site_has_voters ? 1 : 2);
}

Mono::duration Settling::interval() const {
  return lease_.load() / kReportsInALease;
}

// Longer than a lease, by the age that a report may have, and by what the rates of two clocks may differ.
Mono::duration Settling::timeout() const {
  return lease_.load() + 2 * interval();
}

void Settling::set_members(const std::vector<Other>& others, Mono::duration lease) {
  lease_ = lease;
  if (others == others_) return;
  std::erase_if(links_,
                [&](const auto& link) { return std::ranges::find(others, link.first, &Other::node) == others.end(); });
  for (const Other& other : others) {
    Link& link = links_[other.node];
    link.same_site = other.same_site;
    link.votes = other.votes;
  }
  const std::lock_guard lock(site_mutex_);
  others_ = others;
}

void Settling::received(const NodeId& from, const ProgressReport& report, Mono now) {
  const auto link = links_.find(from);
  if (link == links_.end()) return;
  Connection& connection = link->second.connection;
  if (!connection.heard) connection.last_sent = {};  // earlier reports may have been lost
  connection.heard = report;
  connection.heard_at = now;
  connection.silent_for = {};
  // A time in the future was meant for an earlier process, on another machine.
  if (report.sent_after > now) connection.heard->sent_after = {};
  // The lease begins when the report was sent, not when it arrives: it may have been on its way for long.
  if (link->second.votes && report.committed != 0 && connection.heard->sent_after != Mono{})
    offered_.push_back({.committed = report.committed, .begins = report.sent_after});
}

void Settling::connection_lost(const NodeId& node) {
  if (const auto link = links_.find(node); link != links_.end()) link->second.connection = {};
}

const ProgressReport* Settling::last_report(const NodeId& node) const {
  const auto link = links_.find(node);
  return link != links_.end() && link->second.connection.heard ? &*link->second.connection.heard : nullptr;
}

const ProgressReport* Settling::recent_report(const NodeId& node) const {
  const auto link = links_.find(node);
  return link != links_.end() && is_heard(link->second.connection) ? &*link->second.connection.heard : nullptr;
}

void Settling::run(const Situation& situation, Mono now) {
  const Mono::duration passed = std::min(now - std::exchange(ran_, now), interval());
  if (!situation.closed) {  // otherwise this node drops their reports
    for (Link& link : links_ | std::views::values)
      link.connection.silent_for += passed;
  }
  // The leader gets its lease as the others do: only with the entries. Its followers can commit and deliver what its
  // own disk has not written yet. It offers leases to them also while it lacks entries itself.
  const auto confirmed = situation.committed != 0 ? confirmed_at(situation.term, now) : std::nullopt;
  const bool offers_leases = confirmed && now < *confirmed + lease_.load();
  if (offers_leases) offered_.push_back({.committed = situation.committed, .begins = *confirmed});
  renew_lease(situation, now);
  settle(situation.delivered, now);
  if (!links_.empty()) report(situation, offers_leases ? situation.committed : 0, now);
}

// The latest time at which a majority of the voters was still in this leader's term. No other leader had been elected
// by then, so nothing was committed beyond this leader's commit index (section 6.4 of Ongaro's thesis).
std::optional<Mono> Settling::confirmed_at(Term term, Mono now) const {
  std::size_t voters = 1;
  std::vector<Mono> times{now};
  for (const auto& [same_site, votes, connection] : links_ | std::views::values) {
    if (!votes) continue;
    ++voters;
    if (connection.heard && connection.heard->follows == term) times.push_back(connection.heard->sent_after);
  }
  if (times.size() <= voters / 2) return std::nullopt;
  std::ranges::sort(times, std::ranges::greater());
  return times[voters / 2];
}

void Settling::renew_lease(const Situation& situation, Mono now) {
  const Mono::duration lease = lease_;
  Mono until = lease_until_ == Mono::max() ? Mono{} : lease_until_;
  for (; !offered_.empty(); offered_.pop_front()) {
    const auto [committed, begins] = offered_.front();
    const bool has_it = committed <= situation.visible;
    if (!has_it && now < begins + lease) break;
    if (has_it) until = std::max(until, begins + lease);
  }
  if (situation.closed) until = {};                            // the others no longer wait for this node
  if (links_.empty() && situation.leads) until = Mono::max();  // nothing is committed without this node
  // The others settle entries without a node whose lease has ended, or that is slow, until its next report reaches
  // them. It needs those entries, too. So it is current again only with a lease that begins after that.
  const auto is_better = [this](const Link& link) {
    return link.same_site && is_heard(link.connection) && !link.connection.heard->slow;
  };
  // A slow node gives up its lease only if that is of use to another node of its site.
  const bool stepped_aside =
      std::exchange(steps_aside_, situation.slow && std::ranges::any_of(links_ | std::views::values, is_better));
  const bool was_left_out = lease_until_ <= now;
  if (stepped_aside || steps_aside_ || (was_left_out && now < until)) resumes_ = now + interval() / 2;
  lease_until_ = until;
  const Mono current_until = until - lease < resumes_ ? Mono{} : until;
  // A thread that sees the lease must also see the entries that were made visible before it.
  current_until_.store(current_until, std::memory_order_release);
  if (now < current_until) was_current_at_.store(now, std::memory_order_relaxed);
}

// Each node that is not waited for knows that it is not current:
//   * one that has been silent for longer than a lease cannot have got another, which needs its reports (unless only
//     its link to this node is broken: the gap that decision 0046 names);
//   * one that lacks an entry that was committed more than a lease ago has no lease;
//   * a slow one that says so itself.
void Settling::settle(Index delivered, Mono now) {
  if (std::ranges::none_of(links_ | std::views::values, &Link::same_site)) {
    recent_.clear();
    overdue_ = delivered;
    return settled_->set(SettledIndex::kAll);
  }
  if (delivered > (recent_.empty() ? overdue_ : recent_.back().index))
    recent_.push_back({.index = delivered, .at = now});
  for (; !recent_.empty() && now - recent_.front().at >= timeout(); recent_.pop_front())
    overdue_ = recent_.front().index;
  Index settled = SettledIndex::kAll;
  for (const auto& [same_site, votes, connection] : links_ | std::views::values) {
    if (!same_site) continue;
    const auto& heard = connection.heard;
    const bool is_awaited = is_heard(connection) && heard->delivered >= overdue_ && (heard->current || !heard->slow);
    // A node is left out only of what has been delivered so far. It may be back before the next delivery.
    settled = std::min(settled, is_awaited ? heard->delivered : recent_.empty() ? overdue_ : recent_.back().index);
  }
  settled_->set(settled);
}

void Settling::report(const Situation& situation, Index committed, Mono now) {
  if (settled_->take_demand(now >= waits_until_)) waits_until_ = now + kDemandLasts;
  const bool left_behind = is_left_behind(now);
  for (auto& [node, link] : links_) {
    const bool follows = node == situation.leader;
    if (!link.same_site && !situation.leads && !follows && !(link.votes && situation.votes)) continue;
    auto& [heard, heard_at, silent_for, last_sent] = link.connection;
    ProgressReport next{.delivered = situation.delivered,
                        .sent = now,
                        .follows = follows ? situation.term : 0,
                        .committed = committed,
                        .current = now < lease_until_ && !steps_aside_,
                        .waits = link.same_site && now < waits_until_,
                        .slow = situation.slow,
                        .stalled = situation.stalled,
                        .left_behind = left_behind,
                        .times = situation.times};
    // The receiver's clock has run for at least as long as this one since its report arrived. That is true enough only
    // for a short time.
    if (heard && now - heard_at < timeout()) next.sent_after = heard->sent + (now - heard_at);
    const bool is_awaited = heard && heard->waits && last_sent.delivered < next.delivered;
    const bool has_news = (next.waits && !last_sent.waits) || next.current != last_sent.current ||
                          (next.sent_after != Mono{} && last_sent.sent_after == Mono{}) ||
                          (next.committed != 0 && last_sent.committed == 0) || next.follows > last_sent.follows ||
                          next.slow != last_sent.slow;
    if (!is_awaited && !has_news && now - last_sent.sent < interval()) continue;
    last_sent = next;
    send_(node, next);
  }
}

// --- any thread ---

void Settling::arrived(const NodeId& from, const ProgressReport& report, Mono now) {
  if (!report.current) return;
  const std::lock_guard lock(site_mutex_);
  const auto other = std::ranges::find(others_, from, &Other::node);
  if (other == others_.end() || !other->same_site) return;
  if (now - site_current_at_ >= timeout()) site_current_since_ = now;
  site_current_at_ = now;
}

std::optional<Mono::duration> Settling::behind_for(Mono now) const {
  if (now < current_until_.load(std::memory_order_relaxed)) return std::nullopt;
  const std::lock_guard lock(site_mutex_);
  if (now - site_current_at_ >= timeout()) return std::nullopt;
  return now - std::max(site_current_since_, was_current_at_.load(std::memory_order_relaxed));
}

bool Settling::is_left_behind(Mono now) const {
  return behind_for(now).value_or(Mono::duration{}) > kLeasesUntilLeftBehind * lease_.load();
}

}  // namespace cc::consensus
