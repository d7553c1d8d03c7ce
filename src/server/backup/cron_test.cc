#include "server/backup/cron.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "base/text/text.h"

namespace cc::backup {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// The next times, in UTC, without seconds.
std::vector<std::string> times(std::string_view cron, std::string_view after, int count = 3) {
  std::vector<std::string> out;
  const CronSchedule parsed = CronSchedule::parse(cron).value();
  Timestamp at = parse_timestamp(after).value();
  while (count-- > 0) {
    at = parsed.next_run_time(at).value();
    const std::string text = format_timestamp(at);
    EXPECT_TRUE(text.ends_with(":00.000Z")) << text;
    out.push_back(text.substr(0, 16));
  }
  return out;
}

std::string in_utc(std::string_view cron) {
  return "TZ=UTC " + std::string(cron);
}
std::string in_berlin(std::string_view cron) {
  return "TZ=Europe/Berlin " + std::string(cron);
}

TEST(Cron, KnowsItsLongestInterval) {
  const auto minutes = [](std::string_view cron) { return CronSchedule::parse(cron).value().max_interval().count(); };
  EXPECT_EQ(minutes("* * * * *"), 1);
  EXPECT_EQ(minutes("TZ=Europe/Berlin 0 3 * * *"), 24 * 60);
  EXPECT_EQ(minutes("0 1,22 * * *"), 21 * 60);
  EXPECT_EQ(minutes("*/30 8-18 * * mon-fri"), 61 * 60 + 30);
  EXPECT_EQ(minutes("@weekly"), 7 * 24 * 60);
  EXPECT_EQ(minutes("@monthly"), 31 * 24 * 60);
  EXPECT_EQ(minutes("0 0,1 31 2 *"), 0);
}

TEST(Cron, ParsesNumbersNamesRangesStepsListsAndShortcuts) {
  for (const char* fine :
       {"0 3 * * *", "*/15 * * * *", "0 0 1,15 * *", "30 2 * jan-MAR mon-fri", "0-30/10 8-18 * * 1-5", "59 23 31 12 7",
        " 0  3 * * sun ", "@daily", "TZ=Asia/Shanghai 0 3 * * *", "CRON_TZ=UTC @weekly", "0 0 29 2 *"}) {
    EXPECT_TRUE(validate_cron(fine)) << fine;
  }
}

TEST(Cron, NamesTheInvalidPart) {
  const auto parse_error = [](std::string_view text) {
    const auto checked = validate_cron(text);
    return checked ? std::string("accepted") : checked.error().message;
  };
  EXPECT_THAT(parse_error("nonsense"), HasSubstr("five"));
  EXPECT_THAT(parse_error(""), HasSubstr("five"));
  EXPECT_THAT(parse_error("@sometimes"), HasSubstr("five"));
  EXPECT_THAT(parse_error("0 3 * * * *"), HasSubstr("five"));
  EXPECT_THAT(parse_error("60 3 * * *"), HasReason("cron_minute"));
  EXPECT_THAT(parse_error("0 24 * * *"), HasSubstr("hour"));
  EXPECT_THAT(parse_error("0 3 0 * *"), HasReason("cron_day"));
  EXPECT_THAT(parse_error("0 3 * 13 *"), HasReason("cron_month"));
  EXPECT_THAT(parse_error("0 3 * * fry"), HasSubstr("week"));
  EXPECT_THAT(parse_error("*/0 3 * * *"), HasReason("cron_minute"));
  EXPECT_THAT(parse_error("30-10 3 * * *"), HasReason("cron_minute"));
  EXPECT_THAT(parse_error("1,,2 3 * * *"), HasReason("cron_minute"));
  EXPECT_THAT(parse_error("TZ=Mars/Olympus 0 3 * * *"), HasSubstr("Mars/Olympus"));
  EXPECT_THAT(parse_error("0 0 31 2 *"), HasReason("cron_never_due"));
}

TEST(Cron, ComputesTheNextTimes) {
  constexpr auto kFriday = "2026-02-27T12:34:56Z";
  EXPECT_THAT(times(in_utc("0 3 * * *"), kFriday),
              ElementsAre("2026-02-28T03:00", "2026-03-01T03:00", "2026-03-02T03:00"));
  EXPECT_THAT(times(in_utc("*/20 * * * *"), kFriday),
              ElementsAre("2026-02-27T12:40", "2026-02-27T13:00", "2026-02-27T13:20"));
  EXPECT_THAT(times(in_utc("5/25 23 * * *"), kFriday),
              ElementsAre("2026-02-27T23:05", "2026-02-27T23:30", "2026-02-27T23:55"));
  EXPECT_THAT(times(in_utc("0 0 31 * *"), kFriday),
              ElementsAre("2026-03-31T00:00", "2026-05-31T00:00", "2026-07-31T00:00"));
  EXPECT_THAT(times(in_utc("0 0 29 2 *"), kFriday),
              ElementsAre("2028-02-29T00:00", "2032-02-29T00:00", "2036-02-29T00:00"));
  EXPECT_THAT(times(in_utc("@weekly"), kFriday),
              ElementsAre("2026-03-01T00:00", "2026-03-08T00:00", "2026-03-15T00:00"));
  EXPECT_THAT(times(in_utc("@yearly"), kFriday, 1), ElementsAre("2027-01-01T00:00"));
  EXPECT_THAT(times(in_utc("30 2 * * 7"), kFriday, 1), ElementsAre("2026-03-01T02:30"));
  EXPECT_THAT(times("TZ=Asia/Shanghai 0 3 * * *", kFriday, 1), ElementsAre("2026-02-27T19:00"));
  EXPECT_THAT(times(in_utc("34 12 * * *"), "2026-02-27T12:34:00Z", 1), ElementsAre("2026-02-28T12:34"))
      << "what is now has been";
}

TEST(Cron, MatchesEitherDayOfMonthOrDayOfWeek) {
  constexpr auto kAfter = "2026-05-01T12:00:00Z";  // a Friday
  EXPECT_THAT(times(in_utc("0 0 15 * mon"), kAfter, 4),
              ElementsAre("2026-05-04T00:00", "2026-05-11T00:00", "2026-05-15T00:00", "2026-05-18T00:00"));
  EXPECT_THAT(times(in_utc("0 0 */2 * mon"), kAfter),
              ElementsAre("2026-05-11T00:00", "2026-05-25T00:00", "2026-06-01T00:00"))
      << "unless one of them begins with *";
}

// Berlin: on 29 March 2026 two o'clock is followed by three; on 25 October three is followed by two.
TEST(Cron, RunsASkippedHourAtItsEnd) {
  EXPECT_THAT(times(in_berlin("30 2 * * *"), "2026-03-27T12:00:00Z"),
              ElementsAre("2026-03-28T01:30", "2026-03-29T01:00", "2026-03-30T00:30"));
  EXPECT_THAT(times(in_berlin("0 */6 * * *"), "2026-03-28T22:30:00Z"),
              ElementsAre("2026-03-28T23:00", "2026-03-29T04:00", "2026-03-29T10:00"));
  EXPECT_THAT(times(in_berlin("15 * * * *"), "2026-03-29T00:00:00Z"),
              ElementsAre("2026-03-29T00:15", "2026-03-29T01:15", "2026-03-29T02:15"))
      << "each hour that passes";
}

TEST(Cron, RunsARepeatedHourOnce) {
  EXPECT_THAT(times(in_berlin("30 2 * * *"), "2026-10-24T12:00:00Z"),
              ElementsAre("2026-10-25T00:30", "2026-10-26T01:30", "2026-10-27T01:30"));
  EXPECT_THAT(times(in_berlin("30 * * * *"), "2026-10-25T00:00:00Z"),
              ElementsAre("2026-10-25T00:30", "2026-10-25T01:30", "2026-10-25T02:30"))
      << "each hour that passes";
}

// The times are those that `systemd-analyze calendar` prints for the same schedules.
TEST(Cron, AgreesWithSystemd) {
  const auto next = [](std::string_view cron) { return times(in_utc(cron), "2026-02-27T12:34:56Z", 5); };
  EXPECT_THAT(next("0 3 * * *"), ElementsAre("2026-02-28T03:00", "2026-03-01T03:00", "2026-03-02T03:00",
                                             "2026-03-03T03:00", "2026-03-04T03:00"));
  EXPECT_THAT(next("*/15 8-18 * * mon-fri"), ElementsAre("2026-02-27T12:45", "2026-02-27T13:00", "2026-02-27T13:15",
                                                         "2026-02-27T13:30", "2026-02-27T13:45"));
  EXPECT_THAT(next("0 0 1,15 * *"), ElementsAre("2026-03-01T00:00", "2026-03-15T00:00", "2026-04-01T00:00",
                                                "2026-04-15T00:00", "2026-05-01T00:00"));
  EXPECT_THAT(next("59 23 31 12 *"), ElementsAre("2026-12-31T23:59", "2027-12-31T23:59", "2028-12-31T23:59",
                                                 "2029-12-31T23:59", "2030-12-31T23:59"));
  EXPECT_THAT(next("0 12 * * sun"), ElementsAre("2026-03-01T12:00", "2026-03-08T12:00", "2026-03-15T12:00",
                                                "2026-03-22T12:00", "2026-03-29T12:00"));
}

}  // namespace
}  // namespace cc::backup
