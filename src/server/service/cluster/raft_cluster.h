// The services' interface to the Raft cluster: members, leader, and whether reads may be stale. Tests substitute a
// fake.
#pragma once

#include <memory>

#include "store/consensus/log.h"

namespace cc::service {

// Thread-safe. See the methods of consensus::Log with the same names; query_peer() is Log::query_peer().
class RaftCluster {
 public:
  virtual ~RaftCluster() = default;
  virtual bool is_local_node_stale() const noexcept = 0;
  virtual bool is_single_node() const noexcept = 0;
  virtual consensus::Status status() const = 0;
  virtual void read_barrier(consensus::Log::Timeout timeout, consensus::Log::DoneCallback on_done) = 0;
  virtual void change_membership(consensus::MembershipChange change, consensus::Log::Timeout timeout,
                                 consensus::Log::DoneCallback on_done) = 0;
  virtual void query_peer(consensus::PeerQuery request, consensus::Log::Timeout timeout,
                          consensus::Log::ResponseCallback on_response) = 0;
};

std::unique_ptr<RaftCluster> make_raft_cluster(consensus::Log& log);  // `log` must outlive it

// Returns true if this node is the leader or in contact with it, and its own log is open.
bool has_leader(const consensus::Status& status);
bool is_leader_stalled(const consensus::Status& status);
// Returns true if this node has a leader and both are making progress.
bool accepts_writes(const consensus::Status& status);
// Returns true if changes are not reaching this node, so clients should use another one.
bool is_out_of_sync(const consensus::Status& status);
// Returns true if MemberStatus::reachable and match_index are valid. Checking the role is not enough: a leader whose
// log thread hangs still reports that it leads.
bool has_member_progress(const consensus::Status& status);

}  // namespace cc::service
