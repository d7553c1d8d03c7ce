// Whether it is still worth waiting for a leader. A request waits during an ordinary election; after that, its client
// is better off with a refusal, and can ask another node.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "base/clock.h"

namespace cc::consensus {

class Leaderless {
 public:
  explicit Leaderless(std::chrono::milliseconds election_timeout) : timeout_(std::max(election_timeout, kShortest)) {}

  // In each iteration of the loop. `contact`: RaftNode::last_contact(). `reaches_majority`: an election can succeed.
  void check(Mono contact, bool reaches_majority, Mono now) {
    // While this thread does not run, it reads no messages. That does not show that there is no leader.
    const Mono::duration passed =
        std::min<Mono::duration>(now - std::exchange(checked_, now).value_or(now), timeout_ / 4);
    const bool majority_is_back = reaches_majority && !reaches_majority_;  // an election begins
    lasted_ = contact > contact_ || contact >= now || majority_is_back ? Mono::duration{} : lasted_ + passed;
    contact_ = contact;
    reaches_majority_ = reaches_majority;
  }

  bool is_hopeless() const { return lasted_ >= (reaches_majority_ ? kElection : 1) * timeout_; }

 private:
  static constexpr std::chrono::milliseconds kShortest{1000};
  // In election timeouts: an election begins within two, and so does the second one after a split vote.
  static constexpr int kElection = 4;

  const std::chrono::milliseconds timeout_;
  Mono contact_{};
  bool reaches_majority_ = true;
  std::optional<Mono> checked_;
  Mono::duration lasted_{};
};

}  // namespace cc::consensus
