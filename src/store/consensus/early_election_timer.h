// Schedules an election as soon as the leader's process exits, without waiting for the election timeout.
//
// All voters notice the exit at about the same time. To avoid split votes, they take turns of one heartbeat interval
// each. A node retries within its turn, because another voter may notice the exit slightly later. After one election
// timeout, Raft's own timeouts take over. Only the timing changes, so a false alarm cannot affect safety.
//
// Log thread only.
#pragma once

#include <cstdint>

#include "base/clock.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"

namespace cc::consensus {

class EarlyElectionTimer {
 public:
  // `leader` is the member whose process has exited.
  EarlyElectionTimer(const MemberList& members, MemberId self, MemberId leader, const Options& options, SteadyTime now);

  bool is_expired(SteadyTime now) const { return now >= deadline_; }
  // Returns true if this node should campaign now; always false for a non-voter. A node that `is_candidate` does not
  // retry within a turn, because its votes may still arrive.
  bool should_campaign(SteadyTime now, bool is_candidate);

 private:
  SteadyTime started_at_, deadline_;
  SteadyTime::duration turn_duration_;
  // This node's position among the remaining voters, and their number. Both are 0 on a non-voter.
  std::int64_t rank_ = 0, voter_count_ = 0;
  std::int64_t last_turn_ = -1;  // the last turn in which it campaigned
};

}  // namespace cc::consensus
