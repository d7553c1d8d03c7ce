// The Raft group as the services use it: members, leader, and whether reads may be stale. In a node it is implemented
// by the log, in tests by a fake.
#pragma once

#include <memory>

#include "store/consensus/log.h"

namespace cc::service {

// Thread-safe. The functions are those of consensus::Log with the same name.
class RaftGroup {
 public:
  virtual ~RaftGroup() = default;
  virtual bool stale() const noexcept = 0;
  virtual bool alone() const noexcept = 0;
  virtual consensus::Status status() const = 0;
  virtual void read_barrier(consensus::Log::Timeout timeout, consensus::Log::Then then) = 0;
  virtual void change(consensus::Change change, consensus::Log::Timeout timeout, consensus::Log::Then then) = 0;
  virtual void call(consensus::PeerQuestion question, consensus::Log::Timeout timeout,
                    consensus::Log::Answer answer) = 0;
};

std::unique_ptr<RaftGroup> group_of(consensus::Log& log);  // `log` must outlive it

// Whether this node is the leader or in contact with it, and its own log is open.
bool follows_a_leader(const consensus::Status& status);
bool is_leader_stalled(const consensus::Status& status);
// Whether this node can make changes now: it follows a leader, and the work of both finishes.
bool takes_changes(const consensus::Status& status);
// Whether clients should use other nodes, because changes do not reach this one.
bool misses_changes(const consensus::Status& status);
// Whether Status::Server::reachable and `match` are known. The last status of a leader whose log thread hangs still
// says that it leads.
bool knows_members(const consensus::Status& status);

}  // namespace cc::service
