// The edge copy: all published configs in Redis, for programs that read them there. docs/users/edge.md describes the
// format.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>

#include "server/redis/copy_monitor.h"
#include "server/redis/copy_writer.h"
#include "server/redis/status.h"

namespace cc::redis {

class EdgeCopy {
 public:
  // Starts to monitor the copy; nodes that do not lead do nothing else.
  EdgeCopy(const Servers& servers, const std::string& key_prefix, const CopyWriter::Source& source, const Clock& clock)
      : copy_(servers, {key_prefix}, source, status_, clock),
        watcher_(servers, {key_prefix}, source.state_file, status_, clock) {}

  // Called on the leader: writes the copy until `stop` is requested.
  void write(const std::stop_token& stop, std::uint64_t term) { copy_.run(stop, term); }

  // Thread-safe; does not block.
  ProjectionStatus status() const { return status_.read(); }

 private:
  Status status_;
  CopyWriter copy_;
  CopyMonitor watcher_;
};

}  // namespace cc::redis
