// A process is the unit of evidence about a change, as an instance is the unit of selection. The processes of a host
// share the name of its instance, and each reports for itself: docs/reference/client-protocol.md#processes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"

namespace cc {

// Counts since the process started. They start again if one of them decreases.
struct RequestCounts {
  std::uint64_t completed = 0;  // including the failed, the slow and the declined ones
  std::uint64_t failed = 0, slow = 0;
  std::uint64_t declined = 0;     // In HTTP, redirects and the errors of clients.
  std::uint64_t duration_ms = 0;  // The sum over the completed ones, or 0 if it is not known.
  bool operator==(const RequestCounts&) const = default;
};

// Why the metrics page of a program says nothing about its requests.
enum class MetricsProblem : unsigned char { no_status, counters_jump };
constexpr std::string_view to_string(MetricsProblem problem) {
  return problem == MetricsProblem::no_status ? "no_status" : "counters_jump";
}

// What a process says about itself in one request.
struct ProcessReport {
  static constexpr std::size_t kMaxIdBytes = 64;

  std::string id;
  bool says_goodbye = false;  // It promises a goodbye at each planned exit, including one by SIGTERM.
  bool is_goodbye = false;
  std::optional<bool> is_healthy{};
  std::optional<RequestCounts> requests{};
  std::optional<std::uint64_t> logged_errors{};  // Since the process started.
  std::optional<MetricsProblem> metrics_problem{};

  bool has_work() const { return is_healthy || requests || logged_errors; }
};

// The health and the counts of a process at one time.
struct WorkSample {
  Timestamp time{};
  std::optional<bool> is_healthy{};
  std::optional<RequestCounts> requests{};
  std::optional<std::uint64_t> logged_errors{};
};

// What the nodes know about a process. It holds only observations.
struct ProcessRecord {
  std::uint64_t id = 0;  // A hash of ProcessReport::id, never 0.
  Timestamp started_at{}, last_alive_at{};
  Timestamp in_contact_since{};  // since its last pause between two requests
  std::uint32_t open_wait_count = 0;
  bool is_watcher = false;  // It polls, so that its silence has a meaning.
  bool says_goodbye = false, has_said_goodbye = false;
  bool has_unusable_metrics = false;
  std::vector<WorkSample> samples{};  // Oldest first. The older they are, the further apart.
};

}  // namespace cc
