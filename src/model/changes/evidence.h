// What the outcome of a change rests on. The leader collects it from the instances, and stores it with the change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/changes/experiment.h"
#include "model/process.h"

namespace cc {

// The requests that instances have reported for one period.
struct RequestWindow {
  Timestamp end{};
  RequestCounts canaries{}, controls{};  // Of those with the change, and of the others.
  bool operator==(const RequestWindow&) const = default;
};

struct Evidence {
  static constexpr std::size_t kMaxWindows = 120, kMaxRestartKeys = 20;

  // Each program that has the change is in one of these counts.
  std::uint64_t healthy = 0;     // It has applied the change, and has served requests or passed a health check with it.
  std::uint64_t validated = 0;   // It has applied the change.
  std::uint64_t running = 0;     // It has kept watching.
  std::uint64_t unobserved = 0;  // It has only read the change.

  std::vector<std::string> restart_keys{};  // The changed keys that a program will only use after a restart, sorted.
  std::vector<RequestWindow> requests{};    // Oldest first.

  // Release 2.0.0 knows none of these, so they are stored only if they are set.
  bool has_started = false;                    // A process has started with the change, and has kept running.
  std::vector<std::string> overridden_keys{};  // The changed keys that an inherited variable hides, sorted.
  std::uint64_t unusable_metrics = 0;          // The programs whose metrics page says nothing about their requests.
  std::optional<Experiment> experiment{};      // The latest.
  bool operator==(const Evidence&) const = default;

  // Returns true if some of the change is untested until a process starts with it.
  bool awaits_start() const { return !restart_keys.empty() && !has_started; }

  // Appends the windows that end after the last one. Beyond kMaxWindows, it merges neighbors.
  void add_requests(std::span<const RequestWindow> windows);
};

// The stored form, in JSON. Parsing fails with corrupt data.
std::string serialize(const Evidence& evidence);
Result<Evidence> parse_evidence(std::string_view text);

}  // namespace cc
