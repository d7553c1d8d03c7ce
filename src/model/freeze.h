// Freeze times, during which published configs of an environment cannot be changed: single or weekly.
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

// Minutes since Monday 00:00 in a time zone. If `end` is before `start`, it is in the next week.
struct WeeklyRange {
  std::chrono::minutes start{0}, end{0};
  std::string time_zone;
  std::vector<UtcOffset> utc_offsets{};  // load_utc_offsets(zone); the last one applies to all later times
  bool operator==(const WeeklyRange&) const = default;
};

struct FreezeWindow {
  Timestamp starts_at{}, ends_at{};  // single: from <= time < until
  std::optional<WeeklyRange> weekly{};
  std::string reason{};
  bool operator==(const FreezeWindow&) const = default;
};

// Parses "Fri 16:00-Mon 08:00". The zone is not set.
Result<WeeklyRange> parse_weekly_range(std::string_view text);
std::string to_string(const WeeklyRange& weekly);

// The end of the freeze time if it is active at `now`; otherwise nullopt. All machines get the same result.
std::optional<Timestamp> active_freeze_end(const FreezeWindow& freeze, Timestamp now);

struct ActiveFreeze {
  Timestamp ends_at{};
  std::string reason;
};
// The reason is that of the active freeze time that ends last. `until` is the first time without any freeze: others may
// begin before that one ends. If there is no such time within a year, `until` is a later one.
std::optional<ActiveFreeze> find_active_freeze(const std::vector<FreezeWindow>& freezes, Timestamp now);

}  // namespace cc
