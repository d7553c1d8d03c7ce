// Decides how long requests wait for a leader. They wait through a normal election; after that it is better to fail, so
// that the client can try another node. Log thread only.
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

  // Call in every poll. `last_quorum_contact` is RaftNode::last_quorum_contact(). `can_reach_quorum` means that an
  // election could succeed.
  void update(SteadyTime last_quorum_contact, bool can_reach_quorum, SteadyTime now) {
    // Cap the elapsed time: a stalled thread reads no messages, which is no evidence of a missing leader.
    const SteadyTime::duration elapsed =
        std::min<SteadyTime::duration>(now - std::exchange(updated_at_, now).value_or(now), timeout_ / 4);
    const bool quorum_regained = can_reach_quorum && !can_reach_quorum_;  // an election begins
    leaderless_time_ = last_quorum_contact > last_contact_ || last_quorum_contact >= now || quorum_regained
                           ? SteadyTime::duration{}
                           : leaderless_time_ + elapsed;
    last_contact_ = last_quorum_contact;
    can_reach_quorum_ = can_reach_quorum;
  }

  bool has_expired() const { return leaderless_time_ >= (can_reach_quorum_ ? kMaxElectionTimeouts : 1) * timeout_; }

 private:
  static constexpr std::chrono::milliseconds kMinTimeout{1000};
  // An election starts within two election timeouts, and a split vote costs two more.
  static constexpr int kMaxElectionTimeouts = 4;

  const std::chrono::milliseconds timeout_;
  SteadyTime last_contact_{};
  bool can_reach_quorum_ = true;
  std::optional<SteadyTime> updated_at_;
  SteadyTime::duration leaderless_time_{};
};

}  // namespace cc::consensus
