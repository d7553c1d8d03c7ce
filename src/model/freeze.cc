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
std::optional<minutes> minute_of_week(std::string_view text) {
  const std::size_t blank = text.find(' ');
  if (blank == std::string_view::npos) return std::nullopt;
  const auto day = std::ranges::find_if(
      kDays, [&](std::string_view name) { return equal_ignoring_case(name, text.substr(0, blank)); });
  const auto time = split(trim(text.substr(blank)), ':');
  if (day == kDays.end() || time.size() != 2 || time[1].size() != 2) return std::nullopt;
  const auto hour = parse_uint(time[0], "hour"), minute = parse_uint(time[1], "minute");
  if (!hour || !minute || *hour > 24 || *minute > 59 || (*hour == 24 && *minute != 0)) return std::nullopt;
  return ((day - kDays.begin()) * kDay + std::chrono::hours(*hour) + minutes(*minute)) % kWeek;
}

std::string text_of_minute(minutes minute) {
  const auto in_day = minute % kDay;
  return fmt::format("{} {:02}:{:02}", kDays.at(static_cast<std::size_t>(minute / kDay)),
                     in_day / std::chrono::hours(1), (in_day % std::chrono::hours(1)).count());
}

std::chrono::seconds ahead_at(const std::vector<UtcOffset>& offsets, Wall time) {
  const auto next = std::ranges::upper_bound(offsets, time, {}, &UtcOffset::from);
  if (offsets.empty()) return {};
  return next == offsets.begin() ? next->ahead : std::prev(next)->ahead;
}

std::optional<Wall> end_of_week_range(const WeeklyRange& weekly, Wall now) {
  const std::chrono::seconds ahead = ahead_at(weekly.offsets, now);
  // 1970-01-01 was a Thursday.
  const minutes since_monday =
      std::chrono::floor<minutes>((now + ahead).time_since_epoch() + std::chrono::days(3)) % kWeek;
  const minutes into = (since_monday - weekly.from + kWeek) % kWeek;
  const minutes length = (weekly.until - weekly.from + kWeek) % kWeek;
  if (into >= length) return std::nullopt;
  const Wall end = std::chrono::floor<minutes>(now) + (length - into);
  return end - (ahead_at(weekly.offsets, end) - ahead);  // daylight saving time may change
}

}  // namespace

Result<WeeklyRange> parse_weekly(std::string_view text) {
  const std::size_t dash = text.find('-');
  const auto from = minute_of_week(trim(text.substr(0, dash)));
  const auto until = dash == std::string_view::npos ? std::nullopt : minute_of_week(trim(text.substr(dash + 1)));
  if (!from || !until || *from == *until) {
    return fail(errors::InvalidWeeklyTime{.text = text});
  }
  return WeeklyRange{.from = *from, .until = *until, .zone = {}};
}

std::string to_string(const WeeklyRange& weekly) {
  return text_of_minute(weekly.from) + "-" + text_of_minute(weekly.until);
}

std::optional<Wall> end_of_freeze(const Freeze& freeze, Wall now) {
  if (freeze.weekly) return end_of_week_range(*freeze.weekly, now);
  return now >= freeze.from && now < freeze.until ? std::optional(freeze.until) : std::nullopt;
}

namespace {

// The active freeze time that ends last.
std::optional<Frozen> longest_freeze_at(const std::vector<Freeze>& freezes, Wall now) {
  std::optional<Frozen> longest;
  for (const Freeze& freeze : freezes) {
    const auto until = end_of_freeze(freeze, now);
    if (until && (!longest || *until > longest->until)) longest = Frozen{.until = *until, .reason = freeze.reason};
  }
  return longest;
}

}  // namespace

std::optional<Frozen> frozen_at(const std::vector<Freeze>& freezes, Wall now) {
  constexpr auto kFarthest = std::chrono::days(366);
  std::optional<Frozen> frozen = longest_freeze_at(freezes, now);
  while (frozen && frozen->until < now + kFarthest) {
    const auto next = longest_freeze_at(freezes, frozen->until);
    if (!next || next->until <= frozen->until) break;
    frozen->until = next->until;
  }
  return frozen;
}

}  // namespace cc
