#include "importers/migration/group_splitter.h"

#include <gtest/gtest.h>

namespace cc::importers {
namespace {

using Targets = std::map<std::string, std::string>;
const std::string kAll = "DEFAULT_GROUP";

TEST(GroupDivision, EachServiceOfTheDefaultGroupGetsAPatternForAllItsProfiles) {
  EXPECT_EQ(split_groups_into_applications({{kAll, "order.yml"},
                                            {kAll, "order-prod.yml"},
                                            {kAll, "order-rules.json"},
                                            {kAll, "order-worker-eu.yml"},
                                            {kAll, "cipher-aes-order.properties"},
                                            {kAll, "notice"}},
                                           {.profiles = {"eu"}}),
            (Targets{{kAll + "/order*", "order"},
                     {kAll + "/order-worker*", "order-worker"},
                     {kAll + "/cipher-aes-order*", "order"}}));
}

TEST(GroupDivision, APatternTakesNoConfigThatOnlyBeginsAlike) {
  EXPECT_EQ(split_groups_into_applications({{kAll, "pay.yml"}, {kAll, "payroll.json"}}, {}),
            (Targets{{kAll + "/pay*", "pay"}, {kAll + "/payroll.json", kAll}}));
}

TEST(GroupDivision, TheAppNameDecidesAlsoForOtherProfiles) {
  EXPECT_EQ(split_groups_into_applications(
                {{kAll, "gw.yml", "gateway"}, {kAll, "gw-dev.yml"}, {kAll, "routes", "gateway"}}, {}),
            (Targets{{kAll + "/gw*", "gateway"}, {kAll + "/routes", "gateway"}}));
}

TEST(GroupDivision, APermissionJoinsConfigsAndDifferentRightsSeparateThem) {
  const std::set<NacosGrant> rights{{"orders", "prod"}};
  EXPECT_EQ(split_groups_into_applications(
                {{kAll, "order.yml", "", rights}, {kAll, "order-db.yml", "", rights}, {kAll, "cipher-aes-order.yml"}},
                {.permissions = {{"orders", "prod:DEFAULT_GROUP:config/order*", "r"}}}),
            (Targets{{kAll + "/order*", "order"}, {kAll + "/cipher-aes-order*", "order-2"}}));
}

TEST(GroupDivision, OtherGroupsAreNotDividedByNamesAndNotJoined) {
  EXPECT_EQ(split_groups_into_applications({{"shop", "shop.yml", "web"}, {"shop", "db.yml"}, {kAll, "shop.yml"}}, {}),
            (Targets{{kAll + "/shop*", "shop-2"}}));
}

TEST(GroupDivision, NothingIsSharedWithAllApplications) {
  EXPECT_EQ(split_groups_into_applications({{"application", "a"}, {kAll, "application.yml"}}, {}),
            (Targets{{"application", "application-2"}, {kAll + "/application*", "application-3"}}));
}

}  // namespace
}  // namespace cc::importers
