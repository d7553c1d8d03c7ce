// Whether this node has what the group had committed when the node found its leader. Until then, other nodes may have
// answered clients with newer data. Log thread only.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

#include "base/clock.h"
#include "store/consensus/leader_requests.h"
#include "store/consensus/raft_node.h"

namespace cc::consensus {

class CatchUp {
 public:
  CatchUp(LeaderRequests& requests, std::chrono::milliseconds election_timeout)
      : requests_(requests), timeout_(election_timeout) {}

  struct Connected {
    bool to_voter = false, to_majority = false;  // of the voters, including this node
    bool current = false;                        // Settling::current()
  };
  // In each turn while the group is open. When the node finds a leader, also after an interruption of
  // an election timeout, it asks what is committed.
  void check(const RaftNode& raft, Connected connected, Mono now);
  void closed(Mono now);  // the group is closed: there is no leader

  // False without a leader, too, unless the group is closed.
  bool done() const { return *reached_ == contact_; }
  // Clients should use other nodes: Status::catching_up. `behind_its_site`: Settling::is_behind_its_site().
  bool keeps_clients_away(bool behind_its_site, Mono now) const;

 private:
  void ask(Mono now);

  LeaderRequests& requests_;
  const std::chrono::milliseconds timeout_;
  std::uint64_t contact_ = 1;  // a new number after each interruption
  // The newest contact after which the node has caught up. The log answers on any thread, also after this was
  // destroyed.
  std::shared_ptr<std::atomic<std::uint64_t>> reached_ = std::make_shared<std::atomic<std::uint64_t>>(0);
  std::uint64_t asked_ = 0;  // the contact of the last question
  Mono ask_again_{};
  Mono heard_{};                 // the last message of a leader, or the last check of a node that leads
  std::optional<Mono> checked_;  // the last check with a log; a new node has nothing to serve
  Mono::duration searched_{};    // for how long the node has looked for a leader
  std::optional<Mono> found_;    // when the current contact began
  bool had_clients_ = false;
  bool observes_ = false;  // at the last check
  Connected connected_;    // likewise
};

}  // namespace cc::consensus
