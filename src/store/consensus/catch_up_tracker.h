// Whether this node has what the group had committed when the node found its leader. Until then, other nodes may have
// answered clients with newer data. Log thread only.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

#include "base/clock.h"
#include "store/consensus/raft_node.h"
#include "store/consensus/request_router.h"

namespace cc::consensus {

class CatchUpTracker {
 public:
  CatchUpTracker(RequestRouter& router, std::chrono::milliseconds election_timeout)
      : router_(router), election_timeout_(election_timeout) {}

  struct Connectivity {
    bool can_reach_voter = false, can_reach_quorum = false;  // of the voters, including this node
    bool has_lease = false;                                  // ReadLease::has_lease()
  };
  // In each turn while the group is open. When the node finds a leader, also after an interruption of
  // an election timeout, it asks what is committed.
  void update(const RaftNode& raft, Connectivity connectivity, SteadyTime now);
  void on_log_closed(SteadyTime now);  // the group is closed: there is no leader

  // False without a leader, too, unless the group is closed.
  bool is_caught_up() const { return *caught_up_epoch_ == epoch_; }
  // Clients should use other nodes: Status::catching_up. `is_behind_site_peers`: ReadLease::is_behind_site_peers().
  bool should_divert_clients(bool is_behind_site_peers, SteadyTime now) const;

 private:
  void request_read_index(SteadyTime now);

  RequestRouter& router_;
  const std::chrono::milliseconds election_timeout_;
  std::uint64_t epoch_ = 1;  // a new number after each interruption
  // The latest contact after which the node has caught up. The log answers on any thread, also after this was
  // destroyed.
  std::shared_ptr<std::atomic<std::uint64_t>> caught_up_epoch_ = std::make_shared<std::atomic<std::uint64_t>>(0);
  std::uint64_t requested_epoch_ = 0;  // the contact of the last question
  SteadyTime retry_at_{};
  SteadyTime last_contact_{};             // the last message of a leader, or the last check of a node that leads
  std::optional<SteadyTime> updated_at_;  // the last check with a log; a new node has nothing to serve
  SteadyTime::duration leader_search_duration_{};  // for how long the node has looked for a leader
  std::optional<SteadyTime> leader_found_at_;      // when the current contact began
  bool had_clients_ = false;
  bool is_observer_ = false;   // at the last check
  Connectivity connectivity_;  // likewise
};

}  // namespace cc::consensus
