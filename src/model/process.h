// A process is the unit of evidence about a change, as an instance is the unit of selection. The processes of a host
// share the name of its instance, and each reports for itself: docs/reference/client-protocol.md#processes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"

namespace cc {

// Counts since the process started. They start again if one of them decreases.
struct RequestCounts {
  std::uint64_t completed = 0;  // including the failed and the slow ones
  std::uint64_t failed = 0, slow = 0;
  bool operator==(const RequestCounts&) const = default;
};

// What a process says about itself in one request.
struct ProcessReport {
  static constexpr std::size_t kMaxIdBytes = 64;

  std::string id;
  bool says_goodbye = false;  // It promises a goodbye at each planned exit, including one by SIGTERM.
  bool is_goodbye = false;
  std::optional<bool> is_healthy{};
  std::optional<RequestCounts> requests{};
};

// The health and the counts of a process at one time.
struct WorkSample {
  Timestamp time{};
  std::optional<bool> is_healthy{};
  std::optional<RequestCounts> requests{};
};

// What the nodes know about a process. It holds only observations.
struct ProcessRecord {
  std::uint64_t id = 0;  // A hash of ProcessReport::id, never 0.
  Timestamp started_at{}, last_alive_at{};
  Timestamp in_contact_since{};  // since its last pause between two requests
  std::uint32_t open_wait_count = 0;
  bool is_watcher = false;  // It polls, so that its silence has a meaning.
  bool says_goodbye = false, has_said_goodbye = false;
  std::vector<WorkSample> samples{};  // Oldest first. The older they are, the further apart.
};

}  // namespace cc
