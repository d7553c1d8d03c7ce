// Whether it is still worth waiting for a leader. A request waits during an ordinary election; after that, its client
// is better off with a refusal, and can ask another node.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "base/clock.h"

namespace cc::consensus {

class LeaderlessTimer {
 public:
  explicit LeaderlessTimer(std::chrono::milliseconds election_timeout)
      : timeout_(std::max(election_timeout, kMinTimeout)) {}

  // In each iteration of the loop. `last_contact`: RaftNode::last_contact(). `can_reach_quorum`: an election can
  // succeed.
  void update(SteadyTime last_contact, bool can_reach_quorum, SteadyTime now) {
    // While this thread does not run, it reads no messages. That does not show that there is no leader.
    const SteadyTime::duration elapsed =
        std::min<SteadyTime::duration>(now - std::exchange(updated_at_, now).value_or(now), timeout_ / 4);
    const bool quorum_regained = can_reach_quorum && !can_reach_quorum_;  // an election begins
    leaderless_time_ = last_contact > last_contact_ || last_contact >= now || quorum_regained
                           ? SteadyTime::duration{}
                           : leaderless_time_ + elapsed;
    last_contact_ = last_contact;
    can_reach_quorum_ = can_reach_quorum;
  }

  bool has_expired() const { return leaderless_time_ >= (can_reach_quorum_ ? kMaxElectionTimeouts : 1) * timeout_; }

 private:
  static constexpr std::chrono::milliseconds kMinTimeout{1000};
  // In election timeouts: an election begins within two, and so does the second one after a split vote.
  static constexpr int kMaxElectionTimeouts = 4;

  const std::chrono::milliseconds timeout_;
  SteadyTime last_contact_{};
  bool can_reach_quorum_ = true;
  std::optional<SteadyTime> updated_at_;
  SteadyTime::duration leaderless_time_{};
};

}  // namespace cc::consensus
