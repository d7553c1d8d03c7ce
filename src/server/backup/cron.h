// A schedule in the format of cron: "0 3 * * *", "*/15 8-18 * * mon-fri", "@daily". Uses the machine's time zone, or
// the one at its beginning: "TZ=Europe/Berlin 0 3 * * *".
#pragma once

#include <bitset>
#include <chrono>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"

namespace cc::backup {

class CronSchedule {
 public:
  // Parses five fields: minute, hour, day of the month, month, day of the week (0 and 7 are Sunday). Each is "*", or
  // numbers, names (jan, mon), ranges and steps, separated by commas. If neither of the two day fields begins with
  // "*", one of them must match; otherwise both. Also parses @hourly, @daily, @midnight, @weekly, @monthly, @yearly
  // and @annually. invalid_argument with the invalid part.
  static Result<CronSchedule> parse(std::string_view expression);

  // The first matching time after `after`. Daylight saving time: times in the skipped hour are moved to its end.
  // Times in the repeated hour match only the first time, but with "*" as the hour both times. invalid_argument if
  // there is no such time within the next forty years ("0 0 31 2 *").
  Result<Timestamp> next_run_time(Timestamp after) const;

  // The longest time between two matching times, without the effects of daylight saving time. Zero if there is none.
  std::chrono::minutes max_interval() const;

 private:
  bool matches_day(std::chrono::sys_days day) const;

  std::bitset<60> minutes_;
  std::bitset<24> hours_;
  std::bitset<32> days_;
  std::bitset<13> months_;
  std::bitset<7> weekdays_;
  bool any_hour_ = false, any_day_ = false, any_weekday_ = false;  // whether the field begins with "*"
  std::string time_zone_;                                          // empty for the machine's time zone
  std::string expression_;
};

// Rejects a schedule that is invalid or never fires.
Result<> validate_cron(std::string_view expression);

}  // namespace cc::backup
