// Tracks whether this node has everything that was committed when it found its leader. Until then, other nodes may have
// served newer data. Log thread only.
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
    bool can_reach_voter = false, can_reach_quorum = false;  // Counts voters; the quorum includes this node.
    bool has_read_lease = false;                             // ReadLease::is_up_to_date()
  };
  // Call in every poll while the log is open. Starts a read barrier when the node finds a leader, or regains contact
  // after an election timeout or more.
  void update(const RaftNode& raft, Connectivity connectivity, SteadyTime now);
  void on_log_closed(SteadyTime now);  // Call instead of update() while the log is closed.

  // Also returns false while there is no leader. The value is not reset while the log is closed.
  bool is_caught_up() const { return *caught_up_epoch_ == epoch_; }
  // Returns true if clients should use other nodes (Status::catching_up). The first argument comes from ReadLease.
  bool should_divert_clients(bool is_behind_site_peers, SteadyTime now) const;

 private:
  void request_read_index(SteadyTime now);

  RequestRouter& router_;
  const std::chrono::milliseconds election_timeout_;
  std::uint64_t epoch_ = 1;  // Incremented whenever contact with the leader is interrupted.
  // The latest epoch in which the node caught up. Shared because a read barrier can complete on any thread, even after
  // this object is destroyed.
  std::shared_ptr<std::atomic<std::uint64_t>> caught_up_epoch_ = std::make_shared<std::atomic<std::uint64_t>>(0);
  std::uint64_t requested_epoch_ = 0;  // The epoch of the last read barrier.
  SteadyTime retry_at_{};
  SteadyTime last_contact_{};             // The leader's last message, or our last update() as leader.
  std::optional<SteadyTime> updated_at_;  // Unset while the log is empty: a new node has nothing to serve.
  SteadyTime::duration leader_search_duration_{};
  std::optional<SteadyTime> leader_found_at_;
  bool had_clients_ = false;
  bool is_observer_ = false;
  Connectivity connectivity_;
};

}  // namespace cc::consensus
