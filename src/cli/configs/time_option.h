// Parses the time arguments of all commands. All errors are usage errors.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "model/freeze.h"

namespace CLI {
class App;
}

namespace cc::cli {

// Says whether a duration such as "30m" is subtracted from the current time or added to it.
enum class TimeDirection { past, future };

// Parses a time such as "2026-12-24T22:00", or a duration relative to `now` such as "30m". Seconds and fractions are
// optional, and a space may replace the T. "2026-12-24" is the start of that day. The time is local unless it ends in a
// zone such as "Z", "+01:00" or " Europe/Berlin".
Result<Timestamp> parse_time_option(std::string_view text, Timestamp now, TimeDirection direction);

// Parses a revision or a past time, and returns it in the API's format. Here and in --until, a time with seconds
// includes that whole second, so that a time copied from a table selects its row.
Result<std::string> parse_revision_or_time(std::string_view text, Timestamp now);

// --since and --until, also accepted as --from and --to.
struct TimeRangeOptions {
  std::string since, until;
};
struct TimeRange {
  std::optional<Timestamp> since, until;
};
void add_time_range_options(CLI::App& command, TimeRangeOptions& options);
Result<TimeRange> parse_time_range(const TimeRangeOptions& options, Timestamp now);

// Parses "2026-12-24T18:00/2026-12-27T08:00 Christmas" or "Fri 16:00-Mon 08:00 Europe/Berlin weekend". A one-off freeze
// can also have a zone before its reason.
Result<FreezeWindow> parse_freeze_window(std::string_view text, Timestamp now);

}  // namespace cc::cli
