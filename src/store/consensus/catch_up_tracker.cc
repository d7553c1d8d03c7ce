#include "store/consensus/catch_up_tracker.h"

#include <algorithm>
#include <utility>

namespace cc::consensus {
namespace {

constexpr std::chrono::seconds kCommitIndexTimeout{10};
// Election timeouts for which a node that has just started looks for a leader, before it serves what it has. If all
// nodes start, one is elected within two.
constexpr int kSearchTimeouts = 5;

}  // namespace

void CatchUpTracker::update(const RaftNode& raft, Connectivity connectivity, SteadyTime now) {
  is_observer_ = raft.is_observer();
  connectivity_ = connectivity;
  const bool silent = raft.has_lost_leader_contact();
  // Cap the elapsed time: a busy or descheduled thread reads no messages, which is no evidence of a missing leader.
  if (updated_at_) leader_search_duration_ += std::min<SteadyTime::duration>(now - *updated_at_, election_timeout_);
  if (!silent) leader_search_duration_ = {};
  if (!raft.is_log_empty()) updated_at_ = now;
  // This thread may have been stopped, and then have received a message before this check. A leader may have been
  // replaced in the meantime.
  const SteadyTime last_contact = raft.role() == Role::leader ? now : raft.last_leader_contact();
  if (silent || last_contact - last_contact_ >= election_timeout_) {
    ++epoch_;
    leader_found_at_.reset();
  }
  last_contact_ = std::max(last_contact_, last_contact);
  if (raft.is_sole_voter()) *caught_up_epoch_ = epoch_;  // no other node can have acknowledged anything
  if (!silent && !leader_found_at_) leader_found_at_ = now;
  if (!silent && !is_caught_up() && (requested_epoch_ != epoch_ || now >= retry_at_)) request_read_index(now);
  had_clients_ = had_clients_ || !should_divert_clients(false, now);
}

void CatchUpTracker::on_log_closed(SteadyTime now) {
  leader_found_at_.reset();
  connectivity_.can_reach_quorum = false;
  if (updated_at_) leader_search_duration_ += now - std::exchange(*updated_at_, now);
}

void CatchUpTracker::request_read_index(SteadyTime now) {
  requested_epoch_ = epoch_;
  retry_at_ = now + election_timeout_;  // The barrier may fail.
  router_.read_barrier(now + kCommitIndexTimeout,
                       [reached = caught_up_epoch_, epoch = epoch_](const Result<>& delivered) {
                         if (!delivered) return;
                         std::uint64_t latest = *reached;
                         while (latest < epoch && !reached->compare_exchange_weak(latest, epoch)) {
                         }
                       });
}

bool CatchUpTracker::should_divert_clients(bool is_behind_site_peers, SteadyTime now) const {
  // The first lease comes a moment later. A node that is too far from the leader for one serves all the same.
  if (is_caught_up())
    return !had_clients_ && !connectivity_.has_read_lease && leader_found_at_ &&
           now - *leader_found_at_ < election_timeout_;
  // The observers of a site lose and find the voters together, so their clients have no better node.
  if (is_observer_ && had_clients_) return false;
  if (is_observer_ && !connectivity_.can_reach_voter && !leader_found_at_)
    return leader_search_duration_ < election_timeout_;
  // All nodes are interrupted together by a long apply. Then their clients have no better node either.
  if (leader_found_at_) return !had_clients_ || (is_behind_site_peers && now - *leader_found_at_ >= election_timeout_);
  // With a majority there is or will be a leader. If this node counted as ready, a rolling update would stop the next.
  return !had_clients_ && (leader_search_duration_ < kSearchTimeouts * election_timeout_ ||
                           (connectivity_.can_reach_quorum && !is_observer_));
}

}  // namespace cc::consensus
