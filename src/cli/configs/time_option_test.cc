#include "cli/configs/time_option.h"

#include <cstdlib>
#include <ctime>

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include "base/text/text.h"
#include "contract/scopes/environments.h"

namespace cc::cli {
namespace {

constexpr Timestamp kNoon = std::chrono::sys_days(std::chrono::year(2026) / 1 / 10) + std::chrono::hours(12);

Result<FreezeWindow> parse_test_freeze(std::string_view text) {
  return parse_freeze_window(text, kNoon);
}

std::string utc(std::string_view text, TimeDirection relative = TimeDirection::past) {
  const auto time = parse_time_option(text, kNoon, relative);
  return time ? format_timestamp(*time) : "";
}

TEST(TimeOption, UseTheLocalTimeZoneUnlessOneIsGiven) {
  ::setenv("TZ", "Europe/Berlin", 1);
  ::tzset();
  EXPECT_EQ(utc("2026-12-24T22:00"), "2026-12-24T21:00:00.000Z");
  EXPECT_EQ(utc("2026-07-24 22:00:30"), "2026-07-24T20:00:30.000Z");
  EXPECT_EQ(utc("2026-07-24T22:00:30.25"), "2026-07-24T20:00:30.250Z");
  EXPECT_EQ(utc("2026-12-24"), "2026-12-23T23:00:00.000Z");
  ::unsetenv("TZ");
  ::tzset();
  EXPECT_EQ(utc("2026-12-24T22:00Z"), "2026-12-24T22:00:00.000Z");
  EXPECT_EQ(utc("2026-12-24T22:00:01+08:00"), "2026-12-24T14:00:01.000Z");
  EXPECT_EQ(utc("2026-12-24T22:00-01:30"), "2026-12-24T23:30:00.000Z");
  EXPECT_EQ(utc("2026-12-24T22:00:01.678Z"), "2026-12-24T22:00:01.678Z");
  EXPECT_EQ(utc("2026-12-24 22:00 Asia/Shanghai"), "2026-12-24T14:00:00.000Z");
  EXPECT_EQ(utc("2026-12-24 UTC"), "2026-12-24T00:00:00.000Z");
  for (const char* invalid :
       {"", "tomorrow", "2026", "2026-12-24T", "2026-12-24T22", "2026-13-24T22:00", "2026-12-24T22:00+1",
        "2026-12-24T22:00 x", "2026-12-24T22:00 CST", "2026-12-24T22:00 Asia/Shanghi"})
    EXPECT_EQ(utc(invalid), "") << invalid;
}

TEST(TimeOption, CountsADurationFromNow) {
  EXPECT_EQ(utc("30m", TimeDirection::past), "2026-01-10T11:30:00.000Z");
  EXPECT_EQ(utc("7d", TimeDirection::future), "2026-01-17T12:00:00.000Z");
}

TEST(TimeOption, ATimeFromATableIncludesItsRow) {
  EXPECT_EQ(parse_revision_or_time("2026-01-10 11:00:05Z", kNoon).value(), "2026-01-10T11:00:05.999Z");
  EXPECT_EQ(parse_revision_or_time("2026-01-10T11:00:05.120Z", kNoon).value(), "2026-01-10T11:00:05.120Z");
  EXPECT_EQ(parse_revision_or_time("2026-01-10T11:00Z", kNoon).value(), "2026-01-10T11:00:00.000Z");
  const TimeRange second =
      parse_time_range({.since = "2026-01-10 12:00:00Z", .until = "2026-01-10 12:00:00Z"}, kNoon).value();
  EXPECT_EQ(second.since, kNoon);
  EXPECT_EQ(second.until, kNoon + std::chrono::seconds(1));
}

TEST(TimeOption, RefusesAPeriodThatEndsBeforeItBegins) {
  EXPECT_TRUE(parse_time_range({.since = "2h", .until = "1h"}, kNoon));
  EXPECT_FALSE(parse_time_range({.since = "1h", .until = "2h"}, kNoon));
}

TEST(FreezeTimes, AcceptTheTimesOfOtherOptions) {
  EXPECT_EQ(parse_test_freeze("0s/2h release").value().ends_at, kNoon + std::chrono::hours(2));
  const FreezeWindow freeze = parse_test_freeze("2026-01-10 12:00/2026-01-11 UTC release").value();
  EXPECT_EQ(freeze.starts_at, kNoon);
  EXPECT_EQ(freeze.ends_at, kNoon + std::chrono::hours(12));
  EXPECT_EQ(freeze.reason, "release");
}

TEST(FreezeTimes, ParseRangesAndWeeklyPeriodsWithAReason) {
  EXPECT_EQ(
      contract::to_json(parse_test_freeze("2026-12-24T18:00+01:00/2026-12-27T08:00+01:00 Christmas and after").value()),
      (boost::json::object{{"from", "2026-12-24T17:00:00.000Z"},
                           {"until", "2026-12-27T07:00:00.000Z"},
                           {"reason", "Christmas and after"}}));
  EXPECT_EQ(contract::to_json(parse_test_freeze("Fri 16:00-Mon 08:00 Europe/Berlin no weekend work").value()),
            (boost::json::object{
                {"weekly", "Fri 16:00-Mon 08:00"}, {"zone", "Europe/Berlin"}, {"reason", "no weekend work"}}));
  for (const char* invalid :
       {"", "Christmas", "2026-12-24T18:00Z", "2026-12-24T18:00Z/soon", "Fri 16:00-Mon 08:00", "Fri"})
    EXPECT_FALSE(parse_test_freeze(invalid)) << invalid;
}

TEST(FreezeTimes, UseTheZoneOfASingleRange) {
  EXPECT_EQ(contract::to_json(parse_test_freeze("2026-11-11T00:00/2026-11-12T00:00 Asia/Shanghai big sale").value()),
            (boost::json::object{
                {"from", "2026-11-10T16:00:00.000Z"}, {"until", "2026-11-11T16:00:00.000Z"}, {"reason", "big sale"}}));
  // Daylight saving time ends in between.
  EXPECT_EQ(contract::to_json(parse_test_freeze("2026-10-24T12:00/2026-10-25T12:00 Europe/Berlin").value()),
            (boost::json::object{
                {"from", "2026-10-24T10:00:00.000Z"}, {"until", "2026-10-25T11:00:00.000Z"}, {"reason", ""}}));
  EXPECT_EQ(parse_test_freeze("2026-11-11T00:00/2026-11-12T00:00 CI/CD move").value().reason, "CI/CD move");
}

TEST(FreezeTimes, RefuseAZoneThatWouldHaveNoEffect) {
  for (const char* zone : {"Asia/Shanghi", "CST", "UTC+8", "+08:00"})
    EXPECT_FALSE(parse_test_freeze(std::string("2026-11-11T00:00/2026-11-12T00:00 ") + zone + " sale")) << zone;
  EXPECT_FALSE(parse_test_freeze("2026-11-11T00:00Z/2026-11-12T00:00Z Asia/Shanghai sale"));
}

}  // namespace
}  // namespace cc::cli
