// Time zones as lists of offsets. Time zone databases differ between machines, but with these lists all nodes get the
// same results.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace cc {

// The offset of a zone from UTC, starting at a time.
struct UtcOffset {
  Timestamp starts_at{};
  std::chrono::seconds offset{0};
  bool operator==(const UtcOffset&) const = default;
};

// The offsets of a zone such as "Europe/Berlin" for twenty years after `since`, from the database of this machine.
// Returns invalid_argument if the zone is unknown.
Result<std::vector<UtcOffset>> load_utc_offsets(const std::string& zone_name, Timestamp since);

}  // namespace cc
