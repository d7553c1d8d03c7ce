// The status of the edge copy on this node. The writer (on the leader) and the monitor (on each node) update it.
// Thread-safe; does not wait for a server.
#pragma once

#include <functional>
#include <mutex>
#include <string>

#include "model/projection_status.h"

namespace cc::redis {

class Status {
 public:
  ProjectionStatus read() const {
    const std::lock_guard lock(mutex_);
    ProjectionStatus status = status_;
    status.error = !write_error_.empty() ? write_error_ : read_error_;
    return status;
  }

  // Does not set `error`: see below.
  void change(const std::function<void(ProjectionStatus&)>& change) {
    const std::lock_guard lock(mutex_);
    change(status_);
  }
  // "" for no error. Returns whether the message has changed, so that each message is logged once.
  bool set_write_error(std::string error) { return replace(write_error_, std::move(error)); }
  bool set_read_error(std::string error) { return replace(read_error_, std::move(error)); }

  // Called after a write that is complete up to this revision. Results of a check that began before it are ignored.
  void wrote(Revision revision, std::uint64_t lag_revisions, std::chrono::milliseconds lag) {
    const std::lock_guard lock(mutex_);
    ++writes_;
    status_.revision = revision;
    status_.lag_revisions = lag_revisions;
    status_.lag = lag;
  }
  std::uint64_t writes() const {
    const std::lock_guard lock(mutex_);
    return writes_;
  }
  void saw(std::uint64_t writes_before, Revision revision, std::uint64_t lag_revisions, std::chrono::milliseconds lag) {
    const std::lock_guard lock(mutex_);
    if (writes_ != writes_before) return;
    status_.revision = revision;
    status_.lag_revisions = lag_revisions;
    status_.lag = lag;
  }

 private:
  bool replace(std::string& error, std::string by) {
    const std::lock_guard lock(mutex_);
    if (error == by) return false;
    error = std::move(by);
    return true;
  }

  mutable std::mutex mutex_;
  ProjectionStatus status_;               // guarded by mutex_
  std::string write_error_, read_error_;  // guarded by mutex_
  std::uint64_t writes_ = 0;              // guarded by mutex_
};

}  // namespace cc::redis
