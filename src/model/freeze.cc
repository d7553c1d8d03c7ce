#include "model/freeze.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/errors.h"

namespace cc {
namespace {

using std::chrono::minutes;

constexpr minutes kDay = std::chrono::days(1), kWeek = std::chrono::weeks(1);
constexpr std::array<std::string_view, 7> kDays = {"Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"};

// Parses "Fri 16:00".
std::optional<minutes> parse_week_minute(std::string_view text) {
  const std::size_t space = text.find(' ');
  if (space == std::string_view::npos) return std::nullopt;
  const auto day = std::ranges::find_if(
      kDays, [&](std::string_view name) { return equals_ignore_case(name, text.substr(0, space)); });
  const auto time = split(trim(text.substr(space)), ':');
  if (day == kDays.end() || time.size() != 2 || time[1].size() != 2) return std::nullopt;
  const auto hour = parse_uint(time[0], "hour"), minute = parse_uint(time[1], "minute");
  if (!hour || !minute || *hour > 24 || *minute > 59 || (*hour == 24 && *minute != 0)) return std::nullopt;
  return ((day - kDays.begin()) * kDay + std::chrono::hours(*hour) + minutes(*minute)) % kWeek;
}

std::string format_week_minute(minutes minute) {
  const auto in_day = minute % kDay;
  return fmt::format("{} {:02}:{:02}", kDays.at(static_cast<std::size_t>(minute / kDay)),
                     in_day / std::chrono::hours(1), (in_day % std::chrono::hours(1)).count());
}

std::chrono::seconds lookup_utc_offset(const std::vector<TimeZoneTransition>& offsets, Timestamp time) {
  const auto next = std::ranges::upper_bound(offsets, time, {}, &TimeZoneTransition::starts_at);
  if (offsets.empty()) return {};
  return next == offsets.begin() ? next->utc_offset : std::prev(next)->utc_offset;
}

std::optional<Timestamp> weekly_range_end(const WeeklyRange& weekly, Timestamp now) {
  const std::chrono::seconds offset = lookup_utc_offset(weekly.zone_transitions, now);
  // 1970-01-01 was a Thursday.
  const minutes since_monday =
      std::chrono::floor<minutes>((now + offset).time_since_epoch() + std::chrono::days(3)) % kWeek;
  const minutes elapsed = (since_monday - weekly.start + kWeek) % kWeek;
  const minutes length = (weekly.end - weekly.start + kWeek) % kWeek;
  if (elapsed >= length) return std::nullopt;
  const Timestamp end = std::chrono::floor<minutes>(now) + (length - elapsed);
  return end - (lookup_utc_offset(weekly.zone_transitions, end) - offset);  // daylight saving time may change
}

}  // namespace

Result<WeeklyRange> parse_weekly_range(std::string_view text) {
  const std::size_t dash = text.find('-');
  const auto from = parse_week_minute(trim(text.substr(0, dash)));
  const auto until = dash == std::string_view::npos ? std::nullopt : parse_week_minute(trim(text.substr(dash + 1)));
  if (!from || !until || *from == *until) {
    return fail(errors::InvalidWeeklyTime{.text = text});
  }
  return WeeklyRange{.start = *from, .end = *until, .time_zone = {}};
}

std::string to_string(const WeeklyRange& weekly) {
  return format_week_minute(weekly.start) + "-" + format_week_minute(weekly.end);
}

std::optional<Timestamp> active_freeze_end(const FreezeWindow& freeze, Timestamp now) {
  if (freeze.weekly) return weekly_range_end(*freeze.weekly, now);
  return now >= freeze.starts_at && now < freeze.ends_at ? std::optional(freeze.ends_at) : std::nullopt;
}

namespace {

// Considers only the windows that are active at `now`.
std::optional<ActiveFreeze> find_last_ending_freeze(const std::vector<FreezeWindow>& freezes, Timestamp now) {
  std::optional<ActiveFreeze> last_ending;
  for (const FreezeWindow& freeze : freezes) {
    const auto until = active_freeze_end(freeze, now);
    if (until && (!last_ending || *until > last_ending->ends_at))
      last_ending = ActiveFreeze{.ends_at = *until, .reason = freeze.reason};
  }
  return last_ending;
}

}  // namespace

std::optional<ActiveFreeze> find_active_freeze(const std::vector<FreezeWindow>& freezes, Timestamp now) {
  constexpr auto kMaxLookahead = std::chrono::days(366);
  std::optional<ActiveFreeze> active = find_last_ending_freeze(freezes, now);
  while (active && active->ends_at < now + kMaxLookahead) {
    const auto next = find_last_ending_freeze(freezes, active->ends_at);
    if (!next || next->ends_at <= active->ends_at) break;
    active->ends_at = next->ends_at;
  }
  return active;
}

}  // namespace cc
