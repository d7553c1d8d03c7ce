#include "cli/address.h"

#include <gtest/gtest.h>

namespace cc::cli {
namespace {

TEST(RequestOfConfig, EncodesEachSegmentAndKeepsTheSlashesOfTheName) {
  const ConfigAddress address{"prod", "订单 service", "default", "conf.d/a b?.yaml"};
  EXPECT_EQ(api_client::make_request(contract::kReadConfig, {address}).target,
            "/v1/configs/prod/%E8%AE%A2%E5%8D%95%20service/default/conf.d/a%20b%3F.yaml");
}

TEST(RequestOfConfig, OmitsEmptyParametersAndEncodesOthers) {
  EXPECT_EQ(api_client::make_request(contract::kListConfigs, {.search_text = "a&b=c/d", .page = {.limit = 10}}).target,
            "/v1/configs?q=a%26b%3Dc%2Fd&limit=10");
}

TEST(ParseWhere, AcceptsTheBeginningOfAKey) {
  EXPECT_EQ(parse_address_filter("").value(), (AddressFilter{}));
  EXPECT_EQ(parse_address_filter("prod").value(), (AddressFilter{"prod", "", "", ""}));
  EXPECT_EQ(parse_address_filter("prod/").value(), (AddressFilter{"prod", "", "", ""}));
  EXPECT_EQ(parse_address_filter("prod/shop").value(), (AddressFilter{"prod", "shop", "", ""}));
  EXPECT_EQ(parse_address_filter("prod/shop/default").value(), (AddressFilter{"prod", "shop", "default", ""}));
  EXPECT_EQ(parse_address_filter("prod/shop/default/conf.d/a").value(),
            (AddressFilter{"prod", "shop", "default", "conf.d/a"}));
}

TEST(ParseWhere, RejectsAMissingSegment) {
  for (const char* text : {"/", "/prod", "prod//default", "prod/shop//a"}) {
    const auto where = parse_address_filter(text);
    ASSERT_FALSE(where) << text;
    EXPECT_TRUE(is_usage_error(where.error()));
  }
}

TEST(ParseRange, ParsesVersionsTheDraftAndThePublishedRelease) {
  EXPECT_EQ(parse_release_range("3..5").value(), (ReleaseRange{"3", "5"}));
  EXPECT_EQ(parse_release_range("published..draft").value(), (ReleaseRange{"published", "draft"}));
  EXPECT_EQ(parse_release_range("3").value(), (ReleaseRange{"3", "published"}));
  EXPECT_EQ(parse_release_range("draft").value(), (ReleaseRange{"draft", "published"}));
  EXPECT_EQ(parse_release_range("").value(), (ReleaseRange{"published", "draft"}));
}

TEST(ParseRange, RejectsOtherText) {
  for (const char* text : {"3-5", "3..", "..5", "a..b", "3...5", "-1..2", "3..4..5"}) {
    const auto range = parse_release_range(text);
    ASSERT_FALSE(range) << text;
    EXPECT_TRUE(is_usage_error(range.error()));
  }
}

}  // namespace
}  // namespace cc::cli
