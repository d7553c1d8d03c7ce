#include "store/consensus/early_election_timer.h"

#include <utility>

namespace cc::consensus {

EarlyElectionTimer::EarlyElectionTimer(const MemberList& members, MemberId self, MemberId leader,
                                       const Options& options, SteadyTime now)
    : started_at_(now), deadline_(now + options.election_timeout), turn_duration_(options.heartbeat_interval) {
  if (!members.is_voter(self)) return;
  for (const Member& member : members.items) {
    if (!members.is_voter(member.member_id) || member.member_id == leader) continue;
    ++voter_count_;
    if (member.member_id < self) ++rank_;
  }
}

bool EarlyElectionTimer::should_campaign(SteadyTime now, bool is_candidate) {
  if (voter_count_ == 0 || is_expired(now)) return false;
  const std::int64_t turn = (now - started_at_) / turn_duration_;
  if (turn % voter_count_ != rank_) return false;
  return std::exchange(last_turn_, turn) != turn || !is_candidate;
}

}  // namespace cc::consensus
