// The status of the edge copy on this node. The writer (on the leader) and the monitor (on each node) update it.
// Thread-safe; does not wait for a server.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "model/projection_status.h"

namespace cc::redis {

class StatusTracker {
 public:
  ProjectionStatus snapshot() const {
    const MutexLock lock(mutex_);
    ProjectionStatus status = status_;
    status.error = !write_error_.empty() ? write_error_ : read_error_;
    return status;
  }

  // Does not set `error`: see below.
  void update(const std::function<void(ProjectionStatus&)>& mutator) {
    const MutexLock lock(mutex_);
    mutator(status_);
  }
  // "" for no error. Returns whether the message has changed, so that each message is logged once.
  bool update_write_error(const std::string& error) {
    const MutexLock lock(mutex_);
    return std::exchange(write_error_, error) != error;
  }
  bool update_read_error(const std::string& error) {
    const MutexLock lock(mutex_);
    return std::exchange(read_error_, error) != error;
  }

  // Called after a write that is complete up to this revision. Results of a check that began before it are ignored.
  void record_write(Revision revision, std::uint64_t lag_revisions, std::chrono::milliseconds lag) {
    const MutexLock lock(mutex_);
    ++write_count_;
    status_.revision = revision;
    status_.lag_revisions = lag_revisions;
    status_.lag = lag;
  }
  std::uint64_t write_count() const {
    const MutexLock lock(mutex_);
    return write_count_;
  }
  void record_poll(std::uint64_t write_count_at_start, Revision revision, std::uint64_t lag_revisions,
                   std::chrono::milliseconds lag) {
    const MutexLock lock(mutex_);
    if (write_count_ != write_count_at_start) return;
    status_.revision = revision;
    status_.lag_revisions = lag_revisions;
    status_.lag = lag;
  }

 private:
  mutable Mutex mutex_;
  ProjectionStatus status_ GUARDED_BY(mutex_);
  std::string write_error_ GUARDED_BY(mutex_);
  std::string read_error_ GUARDED_BY(mutex_);
  std::uint64_t write_count_ GUARDED_BY(mutex_) = 0;
};

}  // namespace cc::redis
