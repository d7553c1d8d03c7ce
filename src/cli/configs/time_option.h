// Parses all times of the command line. All errors are usage errors.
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

// What a duration means as a time.
enum class TimeDirection { past, future };

// Parses "2026-12-24T22:00", also with seconds and their fraction, or a blank instead of the T. "2026-12-24" is the
// start of that day. The time is local, unless it ends in "Z", "+01:00" or " Europe/Berlin". Also parses a duration:
// "30m".
Result<Timestamp> parse_time_option(std::string_view text, Timestamp now, TimeDirection direction);

// Parses a revision or a past time. Returns it in the form for the API. A time with seconds includes its whole
// second, here and in --until, so that a time from a table selects its row.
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

// Parses "2026-12-24T18:00/2026-12-27T08:00 Christmas" or "Fri 16:00-Mon 08:00 Europe/Berlin weekend".
// A single freeze time can also have a zone before its reason.
Result<FreezeWindow> parse_freeze(std::string_view text, Timestamp now);

}  // namespace cc::cli
