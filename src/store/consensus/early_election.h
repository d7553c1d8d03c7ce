// An election right after the leader's process has ended, without waiting for the election timeout.
//
// All voters notice the end at about the same time. They campaign in turns of one heartbeat interval each, so that two
// candidates do not split the votes. Within its turn a node asks for votes again, because another voter may notice the
// end a moment later. After one election timeout the early election is over, and Raft's own timeouts apply.
#pragma once

#include <cstdint>

#include "base/clock.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"

namespace cc::consensus {

class EarlyElection {
 public:
  // `self`: this node. `leader`: the node whose process has ended.
  EarlyElection(const MemberList& members, MemberId self, MemberId leader, const Options& options, SteadyTime now);

  bool is_expired(SteadyTime now) const { return now >= deadline_; }
  // Whether this node campaigns now. `is_candidate`: it is a candidate already, and may still get the votes that it
  // requested in this turn. Always false for a node without a vote.
  bool should_campaign(SteadyTime now, bool is_candidate);

 private:
  SteadyTime started_at_, deadline_;
  SteadyTime::duration turn_duration_;
  std::int64_t rank_ = 0,
               voter_count_ = 0;  // position of this node among the remaining voters; no voters: it has no vote
  std::int64_t last_turn_ = -1;   // the last turn in which it campaigned
};

}  // namespace cc::consensus
