// Time zones as lists of offsets. Time zone databases differ between machines, but with these lists all nodes get the
// same results.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace cc {

// A zone's offset from UTC, in effect from `starts_at` until the next entry in the list.
struct TimeZoneTransition {
  Timestamp starts_at{};
  std::chrono::seconds utc_offset{0};
  bool operator==(const TimeZoneTransition&) const = default;
};

// Reads the offsets of a zone such as "Europe/Berlin" for the twenty years after `since` from this machine's time zone
// database. Fails with invalid_argument if the zone is unknown.
Result<std::vector<TimeZoneTransition>> load_time_zone_transitions(const std::string& zone_name, Timestamp since);

}  // namespace cc
