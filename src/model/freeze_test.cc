#include "model/freeze.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "base/text/text.h"

namespace cc {
namespace {

Timestamp at(std::string_view time) {
  return parse_timestamp(time).value();
}

FreezeWindow weekend(const std::string& zone) {
  FreezeWindow freeze{.weekly = parse_weekly_range("Fri 16:00-Mon 08:00").value(), .reason = "weekend"};
  freeze.weekly->time_zone = zone;
  freeze.weekly->zone_transitions = load_time_zone_transitions(zone, at("2026-01-01")).value();
  return freeze;
}

std::string end(const FreezeWindow& freeze, std::string_view now) {
  const auto until = active_freeze_end(freeze, at(now));
  return until ? format_timestamp(*until) : "";
}

TEST(Freezes, IncludeTheirStartButNotTheirEnd) {
  const FreezeWindow christmas{.starts_at = at("2026-12-24T17:00:00Z"), .ends_at = at("2026-12-27T07:00:00Z")};
  EXPECT_EQ(end(christmas, "2026-12-24T16:59:59.999Z"), "");
  EXPECT_EQ(end(christmas, "2026-12-24T17:00:00Z"), "2026-12-27T07:00:00.000Z");
  EXPECT_EQ(end(christmas, "2026-12-27T07:00:00Z"), "");
}

TEST(Freezes, FollowTheLocalTimeOfTheirZoneEachWeek) {
  const FreezeWindow berlin = weekend("Europe/Berlin");
  EXPECT_EQ(end(berlin, "2026-01-09T14:59:59Z"), "");
  EXPECT_EQ(end(berlin, "2026-01-09T15:00:00Z"), "2026-01-12T07:00:00.000Z") << "winter: UTC+1";
  EXPECT_EQ(end(berlin, "2026-01-12T06:59:59Z"), "2026-01-12T07:00:00.000Z");
  EXPECT_EQ(end(berlin, "2026-01-12T07:00:00Z"), "");
  EXPECT_EQ(end(berlin, "2026-07-03T14:00:00Z"), "2026-07-06T06:00:00.000Z") << "summer: UTC+2";
  EXPECT_EQ(end(berlin, "2026-07-03T13:59:59Z"), "");
  EXPECT_EQ(end(berlin, "2026-03-27T15:00:00Z"), "2026-03-30T06:00:00.000Z") << "clocks are set forward on Sunday";
  EXPECT_EQ(end(berlin, "2044-07-01T14:00:00Z"), "2044-07-04T06:00:00.000Z") << "known for twenty years";
  EXPECT_EQ(end(weekend("Asia/Shanghai"), "2026-07-03T08:00:00Z"), "2026-07-06T00:00:00.000Z");
}

TEST(Freezes, ReportTheOneThatEndsLast) {
  const FreezeWindow short_freeze{.starts_at = at("2026-07-04"), .ends_at = at("2026-07-05"), .reason = "short"};
  const auto frozen = find_active_freeze({short_freeze, weekend("UTC")}, at("2026-07-04T12:00:00Z"));
  ASSERT_TRUE(frozen);
  EXPECT_EQ(frozen->reason, "weekend");
  EXPECT_EQ(format_timestamp(frozen->ends_at), "2026-07-06T08:00:00.000Z");
  EXPECT_FALSE(find_active_freeze({short_freeze}, at("2026-07-06")));
}

TEST(Freezes, EndAfterTheLastOfSeveralOverlappingOnes) {
  const FreezeWindow christmas{
      .starts_at = at("2026-12-24T17:00:00Z"), .ends_at = at("2026-12-26T07:00:00Z"), .reason = "Christmas"};
  const FreezeWindow next{.starts_at = at("2026-12-28T08:00:00Z"), .ends_at = at("2026-12-29"), .reason = "migration"};
  const auto frozen = find_active_freeze({next, weekend("UTC"), christmas}, at("2026-12-24T18:00:00Z"));
  ASSERT_TRUE(frozen);
  EXPECT_EQ(frozen->reason, "Christmas") << "it is active now";
  EXPECT_EQ(format_timestamp(frozen->ends_at), "2026-12-29T00:00:00.000Z");
  EXPECT_FALSE(find_active_freeze({christmas, weekend("UTC")}, at("2026-12-24T16:00:00Z")));
}

TEST(Freezes, CanBeWithoutAnEnd) {
  FreezeWindow week = weekend("UTC");
  week.weekly = parse_weekly_range("Mon 08:00-Fri 16:00").value();
  const auto frozen = find_active_freeze({week, weekend("UTC")}, at("2026-07-04"));
  ASSERT_TRUE(frozen);
  EXPECT_GT(frozen->ends_at, at("2027-07-04"));
}

TEST(Freezes, ParseAndFormatWeeklyPeriods) {
  EXPECT_EQ(to_string(parse_weekly_range("fri 16:00 - MON 8:00").value()), "Fri 16:00-Mon 08:00");
  EXPECT_EQ(to_string(parse_weekly_range("Sat 00:00-Sun 24:00").value()), "Sat 00:00-Mon 00:00");
  for (const char* invalid : {"", "Fri", "Fri 16:00", "Fri 16-Mon 8", "Fri 16:00-Fri 16:00", "Foo 16:00-Mon 08:00",
                              "Fri 25:00-Mon 08:00", "Fri 16:61-Mon 08:00"}) {
    const auto refused = parse_weekly_range(invalid);
    ASSERT_FALSE(refused) << invalid;
    EXPECT_THAT(refused.error(), HasReason("invalid_weekly_time"));
  }
}

TEST(TimeZones, AreThoseOfTheMachine) {
  EXPECT_FALSE(load_time_zone_transitions("Europe/Atlantis", at("2026-01-01")));
  EXPECT_FALSE(load_time_zone_transitions("", at("2026-01-01")));
  EXPECT_EQ(load_time_zone_transitions("UTC", at("2026-01-01")).value().size(), 1u);
}

}  // namespace
}  // namespace cc
