// The status of a projection, a copy of the log in another system: the archive in PostgreSQL, the edge copy in Redis.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "model/types.h"

namespace cc {

struct ProjectionStatus {
  // One of the external servers, as seen from this node.
  struct Endpoint {
    std::string address;  // host:port
    std::string role;     // "primary", "replica", or "" if it does not respond
    Revision revision = 0;
    std::string error;  // Why the server is unreachable, if it is.
  };

  struct ConnectionCounts {
    std::uint64_t open = 0, in_use = 0;
  };

  bool is_writer = false;  // True if this node, as the leader, writes the projection.
  Revision revision = 0;   // All changes up to this revision have been copied.
  std::uint64_t lag_revisions = 0;
  std::chrono::milliseconds lag{0};  // The age of the oldest change not yet copied.
  std::string error;                 // Why the projection has stopped, or empty while it runs.
  std::vector<Endpoint> endpoints;
  // These count from the start of this process.
  std::uint64_t batch_count = 0, error_count = 0, connect_count = 0, rewind_count = 0;
  ConnectionCounts connections{};
};

}  // namespace cc
