#include "store/consensus/catch_up.h"

#include <algorithm>
#include <utility>

namespace cc::consensus {
namespace {

constexpr std::chrono::seconds kCommitIndexTimeout{10};
// Election timeouts for which a node that has just started looks for a leader, before it serves what it has. If all
// nodes start, one is elected within two.
constexpr int kSearchTimeouts = 5;

}  // namespace

void CatchUp::check(const RaftNode& raft, Connected connected, Mono now) {
  observes_ = raft.observes();
  connected_ = connected;
  const bool silent = raft.stale();
  // While this thread applies much, or gets no processor, it reads no messages. That does not show that there is no
  // leader.
  if (checked_) searched_ += std::min<Mono::duration>(now - *checked_, timeout_);
  if (!silent) searched_ = {};
  if (!raft.empty()) checked_ = now;
  // This thread may have been stopped, and then have received a message before this check. A leader may have been
  // replaced in the meantime.
  const Mono heard = raft.role() == Role::leader ? now : raft.leader_heard();
  if (silent || heard - heard_ >= timeout_) {
    ++contact_;
    found_.reset();
  }
  heard_ = std::max(heard_, heard);
  if (raft.only_voter()) *reached_ = contact_;  // no other node can have acknowledged anything
  if (!silent && !found_) found_ = now;
  if (!silent && !done() && (asked_ != contact_ || now >= ask_again_)) ask(now);
  had_clients_ = had_clients_ || !keeps_clients_away(false, now);
}

void CatchUp::closed(Mono now) {
  found_.reset();
  connected_.to_majority = false;
  if (checked_) searched_ += now - std::exchange(*checked_, now);
}

void CatchUp::ask(Mono now) {
  asked_ = contact_;
  ask_again_ = now + timeout_;  // the question may be refused
  requests_.barrier(now + kCommitIndexTimeout, [reached = reached_, contact = contact_](const Result<>& delivered) {
    if (!delivered) return;
    std::uint64_t newest = *reached;
    while (newest < contact && !reached->compare_exchange_weak(newest, contact)) {
    }
  });
}

bool CatchUp::keeps_clients_away(bool behind_its_site, Mono now) const {
  // The first lease comes a moment later. A node that is too far from the leader for one serves all the same.
  if (done()) return !had_clients_ && !connected_.current && found_ && now - *found_ < timeout_;
  // The observers of a site lose and find the voters together, so their clients have no better node.
  if (observes_ && had_clients_) return false;
  if (observes_ && !connected_.to_voter && !found_) return searched_ < timeout_;
  // All nodes are interrupted together by a long apply. Then their clients have no better node either.
  if (found_) return !had_clients_ || (behind_its_site && now - *found_ >= timeout_);
  // With a majority there is or will be a leader. If this node counted as ready, a rolling update would stop the next.
  return !had_clients_ && (searched_ < kSearchTimeouts * timeout_ || (connected_.to_majority && !observes_));
}

}  // namespace cc::consensus
