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

// Whether this node can make changes now: there is a leader, and the node's own log is writable.
bool takes_changes(const consensus::Status& status);

}  // namespace cc::service
