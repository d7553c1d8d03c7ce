#include "cli/configs/time_option.h"

#include <algorithm>
#include <ctime>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "model/freeze.h"
#include "model/time_zone.h"

namespace cc::cli {
namespace {

constexpr std::size_t kToDay = std::string_view("2026-12-24").size();
constexpr std::size_t kToMinutes = std::string_view("2026-12-24T22:00").size();

// "Z", "+01:00"
std::optional<std::chrono::minutes> ahead_of_utc(std::string_view zone) {
  if (zone == "Z") return std::chrono::minutes(0);
  if (zone.size() != 6 || (zone[0] != '+' && zone[0] != '-') || zone[3] != ':') return std::nullopt;
  const auto hours = parse_uint(zone.substr(1, 2), "hours"), minutes = parse_uint(zone.substr(4), "minutes");
  if (!hours || !minutes || *hours > 14 || *minutes > 59) return std::nullopt;
  const std::chrono::minutes ahead = std::chrono::hours(*hours) + std::chrono::minutes(*minutes);
  return zone[0] == '-' ? -ahead : ahead;
}

// Interprets a time as local time of this machine.
Wall local(Wall shown) {
  const std::time_t seconds = std::chrono::system_clock::to_time_t(shown);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  parts.tm_isdst = -1;
  return shown + std::chrono::seconds(std::mktime(&parts) - seconds);
}

// Whether " 22:00" follows a date at this position.
bool is_blank_before_clock(std::string_view text, std::size_t at) {
  return at >= kToDay && at + 5 < text.size() && text[at] == ' ' && text[at + 3] == ':' &&
         parse_uint(text.substr(at + 1, 2), "hours") && parse_time(text.substr(at - kToDay, kToDay));
}

// With a T between each date and its time of day.
std::string with_joined_clocks(std::string_view text) {
  std::string joined(text);
  for (std::size_t at = 0; at < text.size(); ++at)
    if (is_blank_before_clock(text, at)) joined[at] = 'T';
  return joined;
}

struct WrittenTime {
  Wall shown;        // read as UTC
  std::string zone;  // what follows: "", "Z", "+01:00", "Europe/Berlin"
};

std::optional<WrittenTime> written_time(std::string_view given) {
  const std::string text = with_joined_clocks(given);
  if (text.size() < kToDay) return std::nullopt;
  const bool has_clock = text.size() > kToDay && text[kToDay] == 'T';
  const std::size_t end =
      has_clock ? std::min(text.find_first_not_of("0123456789:.", kToDay + 1), text.size()) : kToDay;
  const auto shown = parse_time(text.substr(0, end) + (!has_clock ? "" : end == kToMinutes ? ":00Z" : "Z"));
  if (!shown) return std::nullopt;
  return WrittenTime{*shown, std::string(trim(std::string_view(text).substr(end)))};
}

// Divides a text after the first `count` words.
std::pair<std::string_view, std::string_view> words(std::string_view text, int count) {
  std::size_t end = 0;
  for (; count > 0 && end != std::string_view::npos; --count)
    end = text.find(' ', end == 0 ? 0 : end + 1);
  return {text.substr(0, end), end == std::string_view::npos ? "" : trim(text.substr(end))};
}

bool lacks_zone(std::string_view text) {
  const auto written = written_time(text);
  return written && written->zone.empty();
}

// How much later the last millisecond is that a table shows as this time. Tables have seconds, or their fraction.
std::optional<std::chrono::milliseconds> rest_of_shown_time(std::string_view given) {
  const std::string text = with_joined_clocks(trim(given));
  if (!written_time(text) || text.size() <= kToMinutes || text[kToDay] != 'T' || text[kToMinutes] != ':')
    return std::nullopt;
  return std::chrono::milliseconds(text.contains('.') ? 0 : 999);
}

// "UTC", "Asia/Shanghai", also with a typing mistake. Not "CI/CD".
bool is_zone_name(std::string_view word) {
  static constexpr std::string_view kAreas[] = {"Africa",    "America", "Antarctica", "Arctic", "Asia",    "Atlantic",
                                                "Australia", "Etc",     "Europe",     "Indian", "Pacific", "US"};
  if (word == "UTC" || word == "GMT") return true;
  const std::string_view area = word.substr(0, word.find('/'));
  return area.size() < word.size() &&
         std::ranges::any_of(kAreas, [&](std::string_view each) { return equal_ignoring_case(each, area); });
}

// "Japan", "CST", "UTC+8", "+08:00": perhaps a zone, perhaps the first word of a reason.
bool may_mean_a_zone(std::string_view word) {
  static constexpr std::string_view kAbbreviations[] = {"UTC", "GMT",  "Z",   "CST", "CDT", "PST", "PDT", "EDT", "MDT",
                                                        "BST", "CEST", "IST", "JST", "KST", "HKT", "SGT", "AEST"};
  if (word.empty()) return false;
  const std::string_view name = word.substr(0, word.find_first_of("+-"));
  if (name.empty()) return word.size() > 1 && word[1] >= '0' && word[1] <= '9';
  return std::ranges::any_of(kAbbreviations, [&](std::string_view each) { return equal_ignoring_case(each, name); }) ||
         utc_offsets(std::string(word), Wall()).has_value();
}

Result<Wall> time_in_zone(Wall shown, const std::string& zone) {
  const auto offsets = utc_offsets(zone, shown - std::chrono::days(2));
  if (!offsets) return wrong_usage(translated("unknown time zone {}; use a name such as Europe/Berlin", zone));
  Wall time = shown;
  for (const UtcOffset& offset : *offsets) {
    if (offset.from <= shown - offset.ahead) time = shown - offset.ahead;
  }
  return time;
}

// `zone`: empty for that in the text, or that of this machine.
Result<Wall> time_of_freeze(std::string_view text, std::string_view zone, Wall now) {
  TRY(const Wall given, parse_time_option(text, now, Relative::after_now));
  if (zone.empty()) return given;
  if (!lacks_zone(text))
    return wrong_usage(translated("\"{}\" has an offset and the time zone {}; specify only one", text, zone));
  return time_in_zone(written_time(text)->shown, std::string(zone));
}

// `rest`: an optional time zone, and the reason.
Result<Freeze> single_freeze(std::string_view first, std::string_view last, std::string_view rest, Wall now) {
  const auto next = words(rest, 1);
  const std::string_view zone = is_zone_name(next.first) ? next.first : std::string_view();
  if (zone.empty() && (lacks_zone(first) || lacks_zone(last)) && may_mean_a_zone(next.first)) {
    return wrong_usage(
        translated("\"{}\" may be a time zone or the reason; put a zone such as Europe/Berlin or UTC after the times",
                   next.first));
  }
  TRY(const Wall from, time_of_freeze(first, zone, now));
  TRY(const Wall until, time_of_freeze(last, zone, now));
  const std::string_view reason = zone.empty() ? rest : next.second;
  return Freeze{.from = from, .until = until, .reason = std::string(reason)};
}

}  // namespace

Result<Wall> parse_time_option(std::string_view text, Wall now, Relative relative) {
  if (const auto duration = parse_duration(text))
    return relative == Relative::before_now ? now - *duration : now + *duration;
  if (const auto written = written_time(trim(text))) {
    if (written->zone.empty()) return local(written->shown);
    if (const auto ahead = ahead_of_utc(written->zone)) return written->shown - *ahead;
    if (is_zone_name(written->zone)) return time_in_zone(written->shown, written->zone);
  }
  return wrong_usage(
      translated("\"{}\" is not a valid time; use 2026-12-24, 2026-12-24T22:00 (local), 2026-12-24T22:00+01:00, "
                 "2026-12-24T21:00Z, or a duration: 30m, 24h, 7d",
                 text));
}

Result<std::string> parse_revision_or_time(std::string_view text, Wall now) {
  if (parse_uint(text, "revision")) return std::string(text);
  TRY(const Wall time, parse_time_option(text, now, Relative::before_now));
  return format_time(time + rest_of_shown_time(text).value_or(std::chrono::milliseconds(0)));
}

void add_period_options(CLI::App& command, PeriodOptions& options) {
  command.add_option("--since,--from", options.since, "Start time, or how long ago: 2026-01-02, 24h")
      ->type_name("TIME");
  command.add_option("--until,--to", options.until, "End time, or how long ago")->type_name("TIME");
}

Result<Period> parse_period(const PeriodOptions& options, Wall now) {
  Period period;
  if (!options.since.empty()) {
    TRY(period.since, parse_time_option(options.since, now, Relative::before_now));
  }
  if (!options.until.empty()) {
    TRY(period.until, parse_time_option(options.until, now, Relative::before_now));
    if (const auto rest = rest_of_shown_time(options.until)) *period.until += *rest + std::chrono::milliseconds(1);
  }
  if (period.since && period.until && *period.until <= *period.since) {
    return wrong_usage(translated("the period is empty: it begins at {} and ends at {}", time_text(*period.since),
                                  time_text(*period.until)));
  }
  return period;
}

Result<Freeze> parse_freeze(std::string_view text, Wall now) {
  const std::string all = with_joined_clocks(trim(text));
  if (!all.empty() && all.front() >= '0' && all.front() <= '9') {
    const auto [range, rest] = words(all, 1);
    const std::size_t slash = range.find('/');
    if (slash == std::string_view::npos)
      return wrong_usage(translated("\"{}\" has no end; use FROM/UNTIL: 2026-12-24T18:00/2026-12-27T08:00", range));
    return single_freeze(range.substr(0, slash), range.substr(slash + 1), rest, now);
  }
  const auto [range, rest] = words(all, 3);
  auto weekly = parse_weekly(range);
  if (!weekly) return wrong_usage(std::move(weekly).error());
  const auto [zone, reason] = words(rest, 1);
  if (zone.empty()) return wrong_usage(translated("\"{}\" has no time zone, such as Europe/Berlin", text));
  weekly->zone = zone;
  return Freeze{.weekly = *std::move(weekly), .reason = std::string(reason)};
}

}  // namespace cc::cli
