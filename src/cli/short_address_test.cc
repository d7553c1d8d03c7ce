#include "cli/short_address.h"

#include <gtest/gtest.h>

namespace cc::cli {
namespace {

TEST(ShortAddress, NamesAConfigInTheDefaultCluster) {
  EXPECT_EQ(expand_short_address("prod/shop/application.yaml"), "prod/shop/default/application.yaml");
  EXPECT_EQ(expand_short_address("prod/shop/.env"), "prod/shop/default/.env");
  EXPECT_EQ(expand_short_address("prod/*/*.yaml"), "prod/*/default/*.yaml");
}

TEST(ShortAddress, LeavesScopesFullAddressesAndPathsAlone) {
  for (const char* text : {"", "prod", "prod/shop.eu", "prod/shop.eu/frankfurt", "prod/shop/default", "prod/shop/*",
                           "prod/shop/eu.west/", "prod/shop/eu.west/a.yaml", "prod/shop/default/conf.d/a.yaml",
                           "prod//a.yaml", "prod/shop/..", "/tmp/a.yaml", "./shop/a.yaml"})
    EXPECT_EQ(expand_short_address(text), text);
}

}  // namespace
}  // namespace cc::cli
