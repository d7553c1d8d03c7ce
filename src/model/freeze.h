// Freeze windows are one-off or weekly periods in which an environment's published configs cannot be changed.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/time_zone.h"

namespace cc {

// A range [start, end), in minutes since Monday 00:00 in `time_zone`. If `end` < `start`, it wraps into the next week.
struct WeeklyRange {
  std::chrono::minutes start{0}, end{0};
  std::string time_zone;
  // From load_time_zone_transitions(). The last entry applies indefinitely.
  std::vector<TimeZoneTransition> zone_transitions{};
  bool operator==(const WeeklyRange&) const = default;
};

struct FreezeWindow {
  Timestamp starts_at{}, ends_at{};  // A one-off window [starts_at, ends_at). Ignored if `weekly` is set.
  std::optional<WeeklyRange> weekly{};
  std::string reason{};
  bool operator==(const FreezeWindow&) const = default;
};

// Parses a range such as "Fri 16:00-Mon 08:00", or fails with invalid_argument. The caller must set the time zone.
Result<WeeklyRange> parse_weekly_range(std::string_view text);
std::string to_string(const WeeklyRange& weekly);

// Returns when the window ends, or nullopt if it is not active at `now`. It uses only the stored UTC offsets, so all
// nodes get the same result.
std::optional<Timestamp> active_freeze_end(const FreezeWindow& freeze, Timestamp now);

struct ActiveFreeze {
  Timestamp ends_at{};
  std::string reason;
};
// Returns nullopt if no window is active at `now`. Otherwise, `reason` comes from the active window that ends last, and
// `ends_at` is the first moment that no window covers. The search through overlapping windows stops after a year.
std::optional<ActiveFreeze> find_active_freeze(const std::vector<FreezeWindow>& freezes, Timestamp now);

}  // namespace cc
