#include "operations/deploy/topology/version_range.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"

namespace cc::deploy {
namespace {

bool range_contains(std::string_view range, std::string_view version) {
  return VersionRange::parse(range).value().contains(version);
}

TEST(VersionRange, ComparesNumericallyPartByPart) {
  EXPECT_TRUE(range_contains(">=15 <18", "15.20-0+deb12u1"));
  EXPECT_TRUE(range_contains(">=15 <18", "17.9"));
  EXPECT_FALSE(range_contains(">=15 <18", "18.0"));
  EXPECT_FALSE(range_contains(">=15 <18", "9.6.24"));
  EXPECT_TRUE(range_contains(">=6.1", "6.18.44-fc"));
  EXPECT_FALSE(range_contains(">=6.20", "6.18.44-fc"));
}

TEST(VersionRange, ComparesOnlyTheGivenParts) {
  EXPECT_TRUE(range_contains("12", "12.11"));
  EXPECT_TRUE(range_contains("=12", "12"));
  EXPECT_FALSE(range_contains("12", "13.1"));
  EXPECT_TRUE(range_contains("<=15", "15.4"));
  EXPECT_FALSE(range_contains(">15", "15.4"));
  EXPECT_TRUE(range_contains("<15.5", "15.4"));
  EXPECT_TRUE(range_contains("=15.0", "15"));
}

TEST(VersionRange, IgnoresTheEpochOfAPackage) {
  EXPECT_TRUE(range_contains(">=7 <8", "5:7.0.15-1~deb12u7"));
}

TEST(VersionRange, MatchesEverythingIfEmpty) {
  EXPECT_TRUE(range_contains("", "1"));
  EXPECT_TRUE(VersionRange().is_unconstrained());
  EXPECT_TRUE(VersionRange::parse("  ").value().is_unconstrained());
  EXPECT_EQ(VersionRange::parse(" >=15 <18 ").value().to_string(), ">=15 <18");
}

TEST(VersionRange, RejectsInvalidRangesWithTheReason) {
  for (const char* invalid : {"15+", ">=", "a", ">= 15", "1..2", ".1", "~15"}) {
    const auto range = VersionRange::parse(invalid);
    ASSERT_FALSE(range) << invalid;
    EXPECT_THAT(range.error(), HasReason("invalid_version_condition"));
  }
}

}  // namespace
}  // namespace cc::deploy
