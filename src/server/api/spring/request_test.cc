#include "server/api/spring/request.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::api::spring {
namespace {

using testing::ElementsAre;

TEST(SpringRequest, ParsesListsOfNames) {
  const auto request = make_property_sources_request("prod", "shop, other,", "dev,b", "feature(_)x");
  EXPECT_THAT(request.applications, ElementsAre("shop", "other"));
  EXPECT_THAT(request.profiles, ElementsAre("dev", "b"));
  EXPECT_EQ(request.cluster, "feature/x");
}

TEST(SpringMergedFile, SplitsAMergedFileNameAtItsLastHyphen) {
  const auto file = parse_merged_file_name("order-service-dev,b.yml");
  ASSERT_TRUE(file);
  EXPECT_EQ(file->application, "order-service");
  EXPECT_EQ(file->profiles, "dev,b");
  EXPECT_EQ(file->format, "yml");
  for (const char* none : {"shop.yml", "shop-dev", "shop-dev.xml", "-dev.yml", "shop-.yml", "", "."})
    EXPECT_FALSE(parse_merged_file_name(none)) << none;
}

TEST(SpringFile, PrefersTheFileOfAProfile) {
  EXPECT_THAT(candidate_file_names("logback.xml", {"dev", "b"}),
              ElementsAre("logback-dev.xml", "logback-b.xml", "logback.xml"));
  EXPECT_EQ(candidate_file_names("logback.xml", {"default", "b"}).front(), "logback.xml");
  EXPECT_THAT(candidate_file_names("v1.0/ca", {"dev"}), ElementsAre("v1.0/ca-dev", "v1.0/ca"));
  EXPECT_THAT(candidate_file_names("ca", {"dev"}), ElementsAre("ca-dev", "ca"));
}

TEST(SpringAuthorization, IsAcceptedInThreePositions) {
  const auto extract = [](std::string_view name, std::string_view value) {
    http::Request request;
    request.add_header(name, value);
    return extract_authorization(request);
  };
  EXPECT_EQ(extract("Authorization", "Bearer x"), "Bearer x");
  EXPECT_EQ(extract("X-Config-Token", "x"), "Bearer x");
  EXPECT_EQ(extract("Authorization", "basic YTpiOmM="), "Bearer b:c");
  EXPECT_EQ(extract("Accept", "x"), "");
}

}  // namespace
}  // namespace cc::api::spring
