#include "cli/configs/time_option.h"

#include <algorithm>
#include <ctime>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "model/freeze.h"
#include "model/time_zone.h"

namespace cc::cli {
namespace {

constexpr std::size_t kDateLength = std::string_view("2026-12-24").size();
constexpr std::size_t kDateTimeLength = std::string_view("2026-12-24T22:00").size();

// "Z", "+01:00"
std::optional<std::chrono::minutes> parse_utc_offset(std::string_view zone) {
  if (zone == "Z") return std::chrono::minutes(0);
  if (zone.size() != 6 || (zone[0] != '+' && zone[0] != '-') || zone[3] != ':') return std::nullopt;
  const auto hours = parse_uint(zone.substr(1, 2), "hours"), minutes = parse_uint(zone.substr(4), "minutes");
  if (!hours || !minutes || *hours > 14 || *minutes > 59) return std::nullopt;
  const std::chrono::minutes offset = std::chrono::hours(*hours) + std::chrono::minutes(*minutes);
  return zone[0] == '-' ? -offset : offset;
}

// Interprets a time as local time of this machine.
Timestamp from_local_time(Timestamp civil_time) {
  const std::time_t seconds = std::chrono::system_clock::to_time_t(civil_time);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  parts.tm_isdst = -1;
  return civil_time + std::chrono::seconds(std::mktime(&parts) - seconds);
}

// Whether " 22:00" follows a date at this position.
bool is_date_time_separator(std::string_view text, std::size_t pos) {
  return pos >= kDateLength && pos + 5 < text.size() && text[pos] == ' ' && text[pos + 3] == ':' &&
         parse_uint(text.substr(pos + 1, 2), "hours") && parse_timestamp(text.substr(pos - kDateLength, kDateLength));
}

// With a T between each date and its time of day.
std::string normalize_time_separators(std::string_view text) {
  std::string joined(text);
  for (std::size_t pos = 0; pos < text.size(); ++pos)
    if (is_date_time_separator(text, pos)) joined[pos] = 'T';
  return joined;
}

struct ParsedTime {
  Timestamp civil_time;  // read as UTC
  std::string zone;      // what follows: "", "Z", "+01:00", "Europe/Berlin"
};

std::optional<ParsedTime> parse_civil_time(std::string_view input) {
  const std::string text = normalize_time_separators(input);
  if (text.size() < kDateLength) return std::nullopt;
  const bool has_time_of_day = text.size() > kDateLength && text[kDateLength] == 'T';
  const std::size_t end =
      has_time_of_day ? std::min(text.find_first_not_of("0123456789:.", kDateLength + 1), text.size()) : kDateLength;
  const auto civil_time = parse_timestamp(text.substr(0, end) + (!has_time_of_day         ? ""
                                                                 : end == kDateTimeLength ? ":00Z"
                                                                                          : "Z"));
  if (!civil_time) return std::nullopt;
  return ParsedTime{*civil_time, std::string(trim(std::string_view(text).substr(end)))};
}

// Divides a text after the first `count` words.
std::pair<std::string_view, std::string_view> split_after_words(std::string_view text, int count) {
  std::size_t end = 0;
  for (; count > 0 && end != std::string_view::npos; --count)
    end = text.find(' ', end == 0 ? 0 : end + 1);
  return {text.substr(0, end), end == std::string_view::npos ? "" : trim(text.substr(end))};
}

bool has_no_zone(std::string_view text) {
  const auto parsed = parse_civil_time(text);
  return parsed && parsed->zone.empty();
}

// How much later the last millisecond is that a table shows as this time. Tables have seconds, or their fraction.
std::optional<std::chrono::milliseconds> precision_remainder(std::string_view input) {
  const std::string text = normalize_time_separators(trim(input));
  if (!parse_civil_time(text) || text.size() <= kDateTimeLength || text[kDateLength] != 'T' ||
      text[kDateTimeLength] != ':')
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
         std::ranges::any_of(kAreas, [&](std::string_view candidate) { return equals_ignore_case(candidate, area); });
}

// "Japan", "CST", "UTC+8", "+08:00": perhaps a zone, perhaps the first word of a reason.
bool looks_like_zone(std::string_view word) {
  static constexpr std::string_view kAbbreviations[] = {"UTC", "GMT",  "Z",   "CST", "CDT", "PST", "PDT", "EDT", "MDT",
                                                        "BST", "CEST", "IST", "JST", "KST", "HKT", "SGT", "AEST"};
  if (word.empty()) return false;
  const std::string_view name = word.substr(0, word.find_first_of("+-"));
  if (name.empty()) return word.size() > 1 && word[1] >= '0' && word[1] <= '9';
  return std::ranges::any_of(kAbbreviations,
                             [&](std::string_view candidate) { return equals_ignore_case(candidate, name); }) ||
         load_time_zone_transitions(std::string(word), Timestamp()).has_value();
}

Result<Timestamp> from_zone_time(Timestamp civil_time, const std::string& zone) {
  const auto offsets = load_time_zone_transitions(zone, civil_time - std::chrono::days(2));
  if (!offsets) return usage_error(tr("unknown time zone {}; use a name such as Europe/Berlin", zone));
  Timestamp time = civil_time;
  for (const TimeZoneTransition& offset : *offsets) {
    if (offset.starts_at <= civil_time - offset.utc_offset) time = civil_time - offset.utc_offset;
  }
  return time;
}

// `zone`: empty for that in the text, or that of this machine.
Result<Timestamp> parse_freeze_time(std::string_view text, std::string_view zone, Timestamp now) {
  TRY(const Timestamp time, parse_time_option(text, now, TimeDirection::future));
  if (zone.empty()) return time;
  if (!has_no_zone(text))
    return usage_error(tr("\"{}\" has an offset and the time zone {}; specify only one", text, zone));
  return from_zone_time(parse_civil_time(text)->civil_time, std::string(zone));
}

// `rest`: an optional time zone, and the reason.
Result<FreezeWindow> parse_one_time_freeze(std::string_view first, std::string_view last, std::string_view rest,
                                           Timestamp now) {
  const auto next = split_after_words(rest, 1);
  const std::string_view zone = is_zone_name(next.first) ? next.first : std::string_view();
  if (zone.empty() && (has_no_zone(first) || has_no_zone(last)) && looks_like_zone(next.first)) {
    return usage_error(
        tr("\"{}\" may be a time zone or the reason; put a zone such as Europe/Berlin or UTC after the times",
           next.first));
  }
  TRY(const Timestamp from, parse_freeze_time(first, zone, now));
  TRY(const Timestamp until, parse_freeze_time(last, zone, now));
  const std::string_view reason = zone.empty() ? rest : next.second;
  return FreezeWindow{.starts_at = from, .ends_at = until, .reason = std::string(reason)};
}

}  // namespace

Result<Timestamp> parse_time_option(std::string_view text, Timestamp now, TimeDirection direction) {
  if (const auto duration = parse_duration(text))
    return direction == TimeDirection::past ? now - *duration : now + *duration;
  if (const auto parsed = parse_civil_time(trim(text))) {
    if (parsed->zone.empty()) return from_local_time(parsed->civil_time);
    if (const auto offset = parse_utc_offset(parsed->zone)) return parsed->civil_time - *offset;
    if (is_zone_name(parsed->zone)) return from_zone_time(parsed->civil_time, parsed->zone);
  }
  return usage_error(
      tr("\"{}\" is not a valid time; use 2026-12-24, 2026-12-24T22:00 (local), 2026-12-24T22:00+01:00, "
         "2026-12-24T21:00Z, or a duration: 30m, 24h, 7d",
         text));
}

Result<std::string> parse_revision_or_time(std::string_view text, Timestamp now) {
  if (parse_uint(text, "revision")) return std::string(text);
  TRY(const Timestamp time, parse_time_option(text, now, TimeDirection::past));
  return format_timestamp(time + precision_remainder(text).value_or(std::chrono::milliseconds(0)));
}

void add_time_range_options(CLI::App& command, TimeRangeOptions& options) {
  command.add_option("--since,--from", options.since, "Start time, or how long ago: 2026-01-02, 24h")
      ->type_name("TIME");
  command.add_option("--until,--to", options.until, "End time, or how long ago")->type_name("TIME");
}

Result<TimeRange> parse_time_range(const TimeRangeOptions& options, Timestamp now) {
  TimeRange period;
  if (!options.since.empty()) {
    TRY(period.since, parse_time_option(options.since, now, TimeDirection::past));
  }
  if (!options.until.empty()) {
    TRY(period.until, parse_time_option(options.until, now, TimeDirection::past));
    if (const auto rest = precision_remainder(options.until)) *period.until += *rest + std::chrono::milliseconds(1);
  }
  if (period.since && period.until && *period.until <= *period.since) {
    return usage_error(tr("the period is empty: it begins at {} and ends at {}", format_display_time(*period.since),
                          format_display_time(*period.until)));
  }
  return period;
}

Result<FreezeWindow> parse_freeze_window(std::string_view text, Timestamp now) {
  const std::string normalized = normalize_time_separators(trim(text));
  if (!normalized.empty() && normalized.front() >= '0' && normalized.front() <= '9') {
    const auto [range, rest] = split_after_words(normalized, 1);
    const std::size_t slash = range.find('/');
    if (slash == std::string_view::npos)
      return usage_error(tr("\"{}\" has no end; use FROM/UNTIL: 2026-12-24T18:00/2026-12-27T08:00", range));
    return parse_one_time_freeze(range.substr(0, slash), range.substr(slash + 1), rest, now);
  }
  const auto [range, rest] = split_after_words(normalized, 3);
  TRY(auto weekly, or_usage_error(parse_weekly_range(range)));
  const auto [zone, reason] = split_after_words(rest, 1);
  if (zone.empty()) return usage_error(tr("\"{}\" has no time zone, such as Europe/Berlin", text));
  weekly.time_zone = zone;
  return FreezeWindow{.weekly = std::move(weekly), .reason = std::string(reason)};
}

}  // namespace cc::cli
