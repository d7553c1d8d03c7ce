#include "documents/search/address_pattern.h"

#include <string>

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(ConfigNamePattern, MatchesAnyCharactersOfOnePartWithAStar) {
  EXPECT_TRUE(matches_address_pattern("*/shop/*/application.yaml", "prod/shop/default/application.yaml"));
  EXPECT_TRUE(matches_address_pattern("*/*/*/redis*.json", "dev/shop/default/redis.json"));
  EXPECT_TRUE(matches_address_pattern("*/*/*/*.*", "dev/shop/default/a.b.c"));
  EXPECT_TRUE(matches_address_pattern("dev/a/b/c", "dev/a/b/c"));
  EXPECT_FALSE(matches_address_pattern("*/shop/*/application.yaml", "prod/shopping/default/application.yaml"));
  EXPECT_FALSE(matches_address_pattern("*/shop/*/application.yaml", "prod/shop/default/old/application.yaml"));
  EXPECT_FALSE(matches_address_pattern("*/*/*", "dev/shop/default/a.yaml"));
  EXPECT_FALSE(matches_address_pattern("dev/a/b/c", "dev/a/b/cd"));
  EXPECT_FALSE(matches_address_pattern("dev/a/b/cd", "dev/a/b/c"));
}

TEST(ConfigNamePattern, MatchesNamesWithSlashesPartByPart) {
  EXPECT_TRUE(matches_address_pattern("*/shop/*/conf/*.yaml", "dev/shop/default/conf/a.yaml"));
  EXPECT_FALSE(matches_address_pattern("*/shop/*/*", "dev/shop/default/conf/a.yaml"));
}

TEST(ConfigNamePattern, MatchesManyStarsInPolynomialTime) {
  std::string pattern;
  for (int i = 0; i < 200; ++i)
    pattern += "*a";
  EXPECT_FALSE(matches_address_pattern(pattern, std::string(900, 'a') + "b"));
}

TEST(ConfigNamePattern, HasTheTextBeforeItsFirstStarAsPrefix) {
  EXPECT_EQ(literal_prefix("prod/shop/*/a"), "prod/shop/");
  EXPECT_EQ(literal_prefix("*/shop/*/a"), "");
  EXPECT_EQ(literal_prefix("a/b/c/d"), "a/b/c/d");
}

}  // namespace
}  // namespace cc
