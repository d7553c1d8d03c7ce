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
// The leader's own lease is renewed by the responses to its heartbeats.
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
  return lease_ / kReportsInALease;
}

bool Settling::is_left_behind() const {
  return behind_for_ > kLeasesUntilLeftBehind * lease_;
}

void Settling::set_members(const std::vector<Other>& others, Mono::duration lease) {
  lease_ = lease;
  std::erase_if(links_,
                [&](const auto& link) { return std::ranges::find(others, link.first, &Other::node) == others.end(); });
  for (const Other& other : others)
    links_[other.node].same_site = other.same_site;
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
  if (report.sent_after != Mono{} && report.sent_after <= now)
    of_leader_.push_back({.index = report.delivered, .at = report.sent_after});
}

void Settling::connection_lost(const NodeId& node) {
  if (const auto link = links_.find(node); link != links_.end()) link->second.connection = {};
}

void Settling::run(const Situation& situation, Mono now) {
  const Mono::duration passed = std::min(now - std::exchange(ran_, now), interval());
  bool other_is_current = false;
  for (auto& [same_site, connection] : links_ | std::views::values) {
    connection.silent_for += passed;
    other_is_current = other_is_current || (same_site && is_heard(connection) && connection.heard->current);
  }
  renew_lease(situation, now);
  behind_for_ = now >= lease_until_ && other_is_current ? behind_for_ + passed : Mono::duration{};
  settle(situation.delivered, now);
  if (!links_.empty()) report(situation, now);
}

void Settling::renew_lease(const Situation& situation, Mono now) {
  Mono until = lease_until_ == Mono::max() ? Mono{} : lease_until_;
  if (situation.leads || (!situation.leader.empty() && !links_.contains(situation.leader)))
    until = std::max(until, situation.contact == Mono::max() ? Mono::max() : situation.contact + lease_);
  for (; !of_leader_.empty(); of_leader_.pop_front()) {
    const auto [index, at] = of_leader_.front();
    if (index > situation.visible && now < at + lease_) break;
    if (index <= situation.visible) until = std::max(until, at + lease_);
  }
  if (links_.empty()) until = Mono::max();
  // The others may have settled entries without this node, until its next report reaches them. It needs those, too.
  const bool was_left_out = lease_until_ == Mono{} ? !of_leader_.empty() : lease_until_ <= now;
  if (was_left_out && now < until) resumes_ = now + interval() / 2;
  lease_until_ = until;
  current_until_.store(until - lease_ < resumes_ ? Mono{} : until, std::memory_order_relaxed);
}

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
  for (const auto& [same_site, connection] : links_ | std::views::values) {
    if (same_site && is_heard(connection) && connection.heard->delivered >= overdue_)
      settled = std::min(settled, connection.heard->delivered);
  }
  settled_->set(settled);
}

void Settling::report(const Situation& situation, Mono now) {
  if (settled_->take_demand(now >= waits_until_)) waits_until_ = now + kDemandLasts;
  const bool has_new_leader = leader_ != situation.leader;
  if (has_new_leader) leader_ = situation.leader;
  const bool is_current = now < lease_until_;
  for (auto& [node, link] : links_) {
    if (!link.same_site && !situation.leads && node != leader_) continue;
    auto& [heard, heard_at, silent_for, last_sent] = link.connection;
    ProgressReport next{.delivered = situation.delivered,
                        .sent = now,
                        .current = is_current,
                        .waits = link.same_site && now < waits_until_};
    if (situation.leads && is_current && heard) next.sent_after = heard->sent + (now - heard_at);
    const bool is_awaited = heard && heard->waits && last_sent.delivered < next.delivered;
    const bool has_news = (next.waits && !last_sent.waits) || (next.current && !last_sent.current) ||
                          (next.sent_after != Mono{} && last_sent.sent_after == Mono{}) ||
                          (has_new_leader && node == leader_);
    if (!is_awaited && !has_news && now - last_sent.sent < interval()) continue;
    last_sent = next;
    send_(node, next);
  }
}

}  // namespace cc::consensus
