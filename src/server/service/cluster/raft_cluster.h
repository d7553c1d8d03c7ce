// The Raft group as the services use it: members, leader, and whether reads may be stale. In a node it is implemented
// by the log, in tests by a fake.
#pragma once

#include <memory>

#include "store/consensus/log.h"

namespace cc::service {

// Thread-safe. The functions are those of consensus::Log with the same name.
class RaftCluster {
 public:
  virtual ~RaftCluster() = default;
  virtual bool is_stale() const noexcept = 0;
  virtual bool is_single_node() const noexcept = 0;
  virtual consensus::Status status() const = 0;
  virtual void read_barrier(consensus::Log::Timeout timeout, consensus::Log::DoneCallback on_done) = 0;
  virtual void change_membership(consensus::MembershipChange change, consensus::Log::Timeout timeout,
                                 consensus::Log::DoneCallback on_done) = 0;
  virtual void call_peer(consensus::PeerQuery request, consensus::Log::Timeout timeout,
                         consensus::Log::ResponseCallback on_response) = 0;
};

std::unique_ptr<RaftCluster> make_raft_cluster(consensus::Log& log);  // `log` must outlive it

// Whether this node is the leader or in contact with it, and its own log is open.
bool has_leader(const consensus::Status& status);
bool is_leader_stalled(const consensus::Status& status);
// Whether this node can make changes now: it follows a leader, and the work of both finishes.
bool accepts_writes(const consensus::Status& status);
// Whether clients should use other nodes, because changes do not reach this one.
bool is_out_of_sync(const consensus::Status& status);
// Whether Status::Server::reachable and `match` are known. The last status of a leader whose log thread hangs still
// says that it leads.
bool has_member_progress(const consensus::Status& status);

}  // namespace cc::service
