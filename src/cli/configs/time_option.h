// Parses future times, and freeze times of environments.
#pragma once

#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "model/freeze.h"

namespace cc::cli {

// Parses "2026-12-24T22:00" as local time, also with seconds or a blank instead of the T. With Z or +01:00 at the end
// it is in that time zone. Returns a usage error for other texts.
Result<Wall> parse_moment(std::string_view text);

// Parses "2026-12-24T18:00/2026-12-27T08:00 Christmas" or "Fri 16:00-Mon 08:00 Europe/Berlin weekend".
// A single freeze time can also have a zone before its reason.
Result<Freeze> parse_freeze(std::string_view text);

}  // namespace cc::cli
