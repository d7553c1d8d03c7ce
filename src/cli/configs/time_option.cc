#include "cli/configs/time_option.h"

#include <algorithm>
#include <ctime>
#include <optional>
#include <string>

#include "base/text/text.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "model/freeze.h"
#include "model/time_zone.h"

namespace cc::cli {
namespace {

constexpr std::size_t kToMinutes = std::string_view("2026-12-24T22:00").size();
constexpr std::size_t kToSeconds = std::string_view("2026-12-24T22:00:00").size();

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
  return std::chrono::sys_seconds(std::chrono::seconds(std::mktime(&parts)));
}

std::optional<Wall> moment(std::string_view text) {
  if (text.size() < kToMinutes) return std::nullopt;
  const bool has_seconds = text.size() >= kToSeconds && text[kToMinutes] == ':';
  const std::size_t length = has_seconds ? kToSeconds : kToMinutes;
  std::string shown(text.substr(0, length));
  if (shown[10] == ' ') shown[10] = 'T';
  const auto read = parse_time(shown + (has_seconds ? "Z" : ":00Z"));
  if (!read) return std::nullopt;
  if (text.size() == length) return local(*read);
  const auto ahead = ahead_of_utc(text.substr(length));
  return ahead ? std::optional(*read - *ahead) : std::nullopt;
}

// Divides a text after the first `count` words.
std::pair<std::string_view, std::string_view> words(std::string_view text, int count) {
  std::size_t end = 0;
  for (; count > 0 && end != std::string_view::npos; --count)
    end = text.find(' ', end == 0 ? 0 : end + 1);
  return {text.substr(0, end), end == std::string_view::npos ? "" : trim(text.substr(end))};
}

// A time without its own offset, read as UTC.
std::optional<Wall> moment_without_zone(std::string_view text) {
  return moment(std::string(text) + "Z");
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

// `zone`: empty for the offset in the text, or the zone of this machine.
Result<Wall> moment_in_zone(std::string_view text, std::string_view zone) {
  TRY(const Wall given, parse_moment(text));
  if (zone.empty()) return given;
  const auto shown = moment_without_zone(text);
  if (!shown) return wrong_usage(translated("\"{}\" has an offset and the time zone {}; give only one", text, zone));
  const auto offsets = utc_offsets(std::string(zone), *shown - std::chrono::days(2));
  if (!offsets) return wrong_usage(translated("the time zone {} is unknown; use a name such as Europe/Berlin", zone));
  Wall time = *shown;
  for (const UtcOffset& offset : *offsets) {
    if (offset.from <= *shown - offset.ahead) time = *shown - offset.ahead;
  }
  return time;
}

// `rest`: an optional time zone, and the reason.
Result<Freeze> single_freeze(std::string_view first, std::string_view last, std::string_view rest) {
  const auto next = words(rest, 1);
  const std::string_view zone = is_zone_name(next.first) ? next.first : std::string_view();
  if (zone.empty() && (moment_without_zone(first) || moment_without_zone(last)) && may_mean_a_zone(next.first)) {
    return wrong_usage(
        translated("\"{}\" may be a time zone or the reason; put a zone such as Europe/Berlin or UTC after the times",
                   next.first));
  }
  TRY(const Wall from, moment_in_zone(first, zone));
  TRY(const Wall until, moment_in_zone(last, zone));
  const std::string_view reason = zone.empty() ? rest : next.second;
  return Freeze{.from = from, .until = until, .reason = std::string(reason)};
}

}  // namespace

Result<Wall> parse_moment(std::string_view text) {
  if (const auto time = moment(trim(text))) return *time;
  return wrong_usage(
      translated("\"{}\" is not a valid time; use 2026-12-24T22:00 (local), or with a zone: 2026-12-24T22:00+01:00, "
                 "2026-12-24T21:00Z",
                 text));
}

Result<Freeze> parse_freeze(std::string_view text) {
  const std::string_view all = trim(text);
  if (!all.empty() && all.front() >= '0' && all.front() <= '9') {
    const auto [range, rest] = words(all, 1);
    const std::size_t slash = range.find('/');
    if (slash == std::string_view::npos)
      return wrong_usage(translated("\"{}\" has no end; use FROM/UNTIL: 2026-12-24T18:00/2026-12-27T08:00", range));
    return single_freeze(range.substr(0, slash), range.substr(slash + 1), rest);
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
