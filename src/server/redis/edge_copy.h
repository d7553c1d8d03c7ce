// The edge copy: all published configs in Redis, for programs that read them there. docs/users/edge.md describes the
// format.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>

#include "server/redis/edge_copy_monitor.h"
#include "server/redis/edge_copy_writer.h"
#include "server/redis/status_tracker.h"

namespace cc::redis {

class EdgeCopy {
 public:
  // Starts monitoring the copy on a background thread, which is all that non-leaders do. `clock` and the commit
  // notifier in `dependencies` must outlive this object.
  EdgeCopy(const ConnectOptions& options, const std::string& key_prefix,
           const EdgeCopyWriter::Dependencies& dependencies, const Clock& clock)
      : writer_(options, {key_prefix}, dependencies, status_tracker_, clock),
        monitor_(options, {key_prefix}, dependencies.state_file, status_tracker_, clock) {}

  // Writes the copy, blocking until `stop` is requested. Call it on the leader, with a higher `raft_term` each time.
  void run_writer(const std::stop_token& stop, std::uint64_t raft_term) { writer_.run(stop, raft_term); }

  // Thread-safe; does not block.
  ProjectionStatus status() const { return status_tracker_.snapshot(); }

 private:
  StatusTracker status_tracker_;
  EdgeCopyWriter writer_;
  EdgeCopyMonitor monitor_;
};

}  // namespace cc::redis
