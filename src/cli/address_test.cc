#include "cli/address.h"

#include <gtest/gtest.h>

namespace cc::cli {
namespace {

TEST(RequestOfConfig, EncodesEachSegmentAndKeepsTheSlashesOfTheName) {
  const ConfigKey key{"prod", "订单 service", "default", "conf.d/a b?.yaml"};
  EXPECT_EQ(client::request_of(contract::kReadConfig, {key}).target,
            "/v1/configs/prod/%E8%AE%A2%E5%8D%95%20service/default/conf.d/a%20b%3F.yaml");
}

TEST(RequestOfConfig, OmitsEmptyParametersAndEncodesOthers) {
  EXPECT_EQ(client::request_of(contract::kListConfigs, {.text = "a&b=c/d", .page = {.limit = 10}}).target,
            "/v1/configs?q=a%26b%3Dc%2Fd&limit=10");
}

TEST(ParseWhere, AcceptsTheBeginningOfAKey) {
  EXPECT_EQ(parse_where("").value(), (Where{}));
  EXPECT_EQ(parse_where("prod").value(), (Where{"prod", "", "", ""}));
  EXPECT_EQ(parse_where("prod/").value(), (Where{"prod", "", "", ""}));
  EXPECT_EQ(parse_where("prod/shop").value(), (Where{"prod", "shop", "", ""}));
  EXPECT_EQ(parse_where("prod/shop/default").value(), (Where{"prod", "shop", "default", ""}));
  EXPECT_EQ(parse_where("prod/shop/default/conf.d/a").value(), (Where{"prod", "shop", "default", "conf.d/a"}));
}

TEST(ParseWhere, RejectsAMissingSegment) {
  for (const char* text : {"/", "/prod", "prod//default", "prod/shop//a"}) {
    const auto where = parse_where(text);
    ASSERT_FALSE(where) << text;
    EXPECT_TRUE(is_wrong_usage(where.error()));
  }
}

TEST(ParseRange, ParsesVersionsTheDraftAndThePublishedRelease) {
  EXPECT_EQ(parse_range("3..5").value(), (VersionRange{"3", "5"}));
  EXPECT_EQ(parse_range("published..draft").value(), (VersionRange{"published", "draft"}));
  EXPECT_EQ(parse_range("3").value(), (VersionRange{"3", "published"}));
  EXPECT_EQ(parse_range("draft").value(), (VersionRange{"draft", "published"}));
  EXPECT_EQ(parse_range("").value(), (VersionRange{"published", "draft"}));
}

TEST(ParseRange, RejectsOtherText) {
  for (const char* text : {"3-5", "3..", "..5", "a..b", "3...5", "-1..2", "3..4..5"}) {
    const auto range = parse_range(text);
    ASSERT_FALSE(range) << text;
    EXPECT_TRUE(is_wrong_usage(range.error()));
  }
}

TEST(ParseKey, SuggestsTheDefaultCluster) {
  EXPECT_TRUE(parse_key("dev/shop/a.yaml").error().message.ends_with("did you mean \"dev/shop/default/a.yaml\"?"));
  for (const char* text : {"dev/shop/default", "dev/shop/", "dev/shop"})
    EXPECT_FALSE(parse_key(text).error().message.contains("did you mean")) << text;
}

}  // namespace
}  // namespace cc::cli
