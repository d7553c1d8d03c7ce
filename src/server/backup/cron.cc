#include "server/backup/cron.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include <absl/time/civil_time.h>
#include <absl/time/time.h>

#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "server/backup/errors.h"

namespace cc::backup {
namespace {

struct Field {
  LocalizedMessage name;
  unsigned min, max;
  std::vector<std::string_view> names;  // names of the numbers from `min` on
};

const std::array<Field, 5>& fields() {
  static const std::array<Field, 5> all = {
      Field{errors::CronMinute{}, 0, 59, {}}, Field{errors::CronHour{}, 0, 23, {}}, Field{errors::CronDay{}, 1, 31, {}},
      Field{errors::CronMonth{},
            1,
            12,
            {"jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"}},
      Field{errors::CronWeekday{}, 0, 7, {"sun", "mon", "tue", "wed", "thu", "fri", "sat"}}};
  return all;
}

constexpr std::array<std::pair<std::string_view, std::string_view>, 7> kAliases = {{{"@hourly", "0 * * * *"},
                                                                                    {"@daily", "0 0 * * *"},
                                                                                    {"@midnight", "0 0 * * *"},
                                                                                    {"@weekly", "0 0 * * 0"},
                                                                                    {"@monthly", "0 0 1 * *"},
                                                                                    {"@yearly", "0 0 1 1 *"},
                                                                                    {"@annually", "0 0 1 1 *"}}};

std::optional<unsigned> parse_cron_value(const Field& field, std::string_view text) {
  const std::string lower = to_ascii_lower(text);
  if (const auto named = std::ranges::find(field.names, lower); named != field.names.end()) {
    return field.min + static_cast<unsigned>(named - field.names.begin());
  }
  const auto number = parse_uint(text, "");
  if (!number || *number < field.min || *number > field.max) return std::nullopt;
  return static_cast<unsigned>(*number);
}

// "*", "5", "mon", "1-5", each with "/step"; adds the matching values. Returns false for any other text.
bool parse_cron_range(const Field& field, std::string_view text, std::vector<unsigned>& values) {
  unsigned step = 1;
  const std::size_t slash = text.find('/');
  if (slash != std::string_view::npos) {
    const auto parsed = parse_uint(text.substr(slash + 1), "");
    if (!parsed || *parsed == 0 || *parsed > field.max) return false;
    step = static_cast<unsigned>(*parsed);
    text = text.substr(0, slash);
  }
  unsigned first = field.min, last = field.max;
  if (text != "*") {
    const std::size_t dash = text.find('-');
    const auto from = parse_cron_value(field, text.substr(0, dash));
    const auto to = dash == std::string_view::npos ? from : parse_cron_value(field, text.substr(dash + 1));
    if (!from || !to || *from > *to) return false;
    first = *from;
    last = dash == std::string_view::npos && slash != std::string_view::npos ? field.max : *to;  // "5/10": from 5
  }
  for (unsigned value = first; value <= last; value += step)
    values.push_back(value);
  return true;
}

Result<std::vector<unsigned>> parse_cron_field(const Field& field, std::string_view text) {
  std::vector<unsigned> values;
  for (const std::string_view part : split(text, ',')) {
    if (parse_cron_range(field, part, values)) continue;
    return fail(errors::CronFieldInvalid{.text = part, .field = field.name, .least = field.min, .max = field.max});
  }
  return values;
}

}  // namespace

Result<CronSchedule> CronSchedule::parse(std::string_view expression) {
  CronSchedule cron;
  cron.expression_ = std::string(trim(expression));
  std::string_view rest = cron.expression_;
  for (const std::string_view prefix : {"CRON_TZ=", "TZ="}) {
    if (!rest.starts_with(prefix)) continue;
    cron.time_zone_ = std::string(rest.substr(prefix.size(), rest.find(' ') - prefix.size()));
    rest = trim(rest.substr(std::min(rest.find(' '), rest.size())));
    absl::TimeZone zone;
    if (cron.time_zone_.empty() || !absl::LoadTimeZone(cron.time_zone_, &zone)) {
      return fail(errors::CronZoneUnknown{.zone = cron.time_zone_});
    }
  }
  const auto named = std::ranges::find(kAliases, rest, &std::pair<std::string_view, std::string_view>::first);
  if (named != kAliases.end()) rest = named->second;
  std::vector<std::string_view> parsed;
  for (const std::string_view part : split(rest, ' '))
    if (!part.empty()) parsed.push_back(part);
  if (parsed.size() != fields().size()) {
    return fail(errors::CronFieldCount{.text = expression, .count = parsed.size()});
  }
  const auto read = [&](std::size_t field, auto& into) -> Result<> {
    TRY(const auto values, parse_cron_field(fields().at(field), parsed[field]));
    for (const unsigned value : values)
      into.set(value % into.size());  // 7 is Sunday, like 0
    return {};
  };
  TRYV(read(0, cron.minutes_));
  TRYV(read(1, cron.hours_));
  TRYV(read(2, cron.days_));
  TRYV(read(3, cron.months_));
  TRYV(read(4, cron.weekdays_));
  cron.any_hour_ = parsed[1].starts_with('*');
  cron.any_day_ = parsed[2].starts_with('*');
  cron.any_weekday_ = parsed[4].starts_with('*');
  return cron;
}

bool CronSchedule::matches_day(std::chrono::sys_days day) const {
  const std::chrono::year_month_day date(day);
  if (!months_.test(static_cast<unsigned>(date.month()))) return false;
  const bool day_matches = days_.test(static_cast<unsigned>(date.day()));
  const bool weekday_matches = weekdays_.test(std::chrono::weekday(day).c_encoding());
  return any_day_ || any_weekday_ ? day_matches && weekday_matches : day_matches || weekday_matches;
}

std::chrono::minutes CronSchedule::max_interval() const {
  using std::chrono::minutes;
  minutes max_gap{0};
  std::optional<minutes> first, last;  // of a day
  for (std::size_t minute = 0; minute < std::size_t{24} * 60; ++minute) {
    if (!hours_.test(minute / 60) || !minutes_.test(minute % 60)) continue;
    const minutes time(minute);
    max_gap = std::max(max_gap, time - last.value_or(time));
    first = first.value_or(time);
    last = time;
  }
  if (!first || !last) return max_gap;
  // Dates and weekdays repeat every 28 years. Twice that contains each interval.
  constexpr int kDays = 2 * 28 * 366;
  std::optional<std::chrono::days> before;
  for (std::chrono::days day{0}; day.count() < kDays; ++day) {
    if (!matches_day(std::chrono::sys_days(day))) continue;
    if (before) max_gap = std::max<minutes>(max_gap, day - *before + *first - *last);
    before = day;
  }
  return before ? max_gap : minutes(0);
}

Result<Timestamp> CronSchedule::next_run_time(Timestamp after) const {
  absl::TimeZone zone = absl::LocalTimeZone();
  if (!time_zone_.empty()) absl::LoadTimeZone(time_zone_, &zone);
  const absl::Time since = absl::FromUnixMillis(after.time_since_epoch().count());
  const absl::CivilDay first(zone.At(since).cs);
  constexpr int kDays = 40 * 366;
  for (int i = 0; i < kDays; ++i) {
    const absl::CivilDay day = first + i;
    if (!matches_day(std::chrono::sys_days(std::chrono::days(day - absl::CivilDay(1970, 1, 1))))) continue;
    std::optional<absl::Time> earliest;
    const auto consider = [&](absl::Time at) {
      if (at > since && (!earliest || at < *earliest)) earliest = at;
    };
    for (int minute = 0; minute < 24 * 60; ++minute) {
      if (!hours_.test(static_cast<std::size_t>(minute / 60)) || !minutes_.test(static_cast<std::size_t>(minute % 60)))
        continue;
      const absl::TimeZone::TimeInfo at =
          zone.At(absl::CivilSecond(day.year(), day.month(), day.day(), minute / 60, minute % 60));
      if (at.kind == absl::TimeZone::TimeInfo::SKIPPED) {
        if (!any_hour_) consider(at.trans);
      } else {
        consider(at.pre);
        if (any_hour_) consider(at.post);
      }
      if (earliest && at.kind == absl::TimeZone::TimeInfo::UNIQUE) break;  // all later candidates are later
    }
    if (earliest) return Timestamp(std::chrono::milliseconds(absl::ToUnixMillis(*earliest)));
  }
  return fail(errors::CronNeverDue{.text = expression_});
}

Result<> validate_cron(std::string_view expression) {
  TRY(const CronSchedule cron, CronSchedule::parse(expression));
  TRYV(cron.next_run_time(Timestamp()));
  return {};
}

}  // namespace cc::backup
