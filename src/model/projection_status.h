// The status of a projection, a copy of the log in another system: the archive in PostgreSQL, the edge copy in Redis.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "model/types.h"

namespace cc {

struct ProjectionStatus {
  // One of the servers of the projection, as this node sees it.
  struct Endpoint {
    std::string address;  // host:port
    std::string role;     // "primary", "replica", or "" if it does not respond
    Revision revision = 0;
    std::string error;  // why it does not respond
  };

  struct ConnectionCounts {
    std::uint64_t open = 0, in_use = 0;
  };

  bool is_writer = false;  // whether this node writes it, as the leader
  Revision revision = 0;   // everything up to this revision is copied
  std::uint64_t lag_revisions = 0;
  std::chrono::milliseconds lag{0};  // age of the oldest change that is not copied yet
  std::string error;                 // why the projection is stopped; "" if it is running
  std::vector<Endpoint> endpoints;
  // Since this node started.
  std::uint64_t batch_count = 0, error_count = 0, connect_count = 0, rewind_count = 0;
  ConnectionCounts connections{};
};

}  // namespace cc
