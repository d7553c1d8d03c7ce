#include "store/consensus/early_election.h"

#include <utility>

namespace cc::consensus {

EarlyElection::EarlyElection(const Members& members, MemberId self, MemberId leader, const Options& options, Mono now)
    : begin_(now), end_(now + options.election_timeout), turn_(options.heartbeat_interval) {
  if (!members.votes(self)) return;
  for (const Member& member : members.all) {
    if (!members.votes(member.id) || member.id == leader) continue;
    ++voters_;
    if (member.id < self) ++place_;
  }
}

bool EarlyElection::should_campaign(Mono now, bool candidate) {
  if (voters_ == 0 || is_over(now)) return false;
  const std::int64_t turn = (now - begin_) / turn_;
  if (turn % voters_ != place_) return false;
  return std::exchange(last_turn_, turn) != turn || !candidate;
}

}  // namespace cc::consensus
