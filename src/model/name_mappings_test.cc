#include "model/name_mappings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc {
namespace {

using testing::ElementsAre;

TEST(NameMappings, MapNamesOfNacosOnceAndKeepOthers) {
  const NameMappings mappings({{NameMappingKind::nacos_namespace, "public", "dev"},
                               {NameMappingKind::nacos_namespace, "dev", "prod"},
                               {NameMappingKind::nacos_group, "DEFAULT_GROUP", "shop"},
                               {NameMappingKind::nacos_data_id, "shop.yaml", "application.yaml"}});
  EXPECT_EQ(mappings.resolve_nacos_address("", "DEFAULT_GROUP", "shop.yaml").to_string(),
            "dev/shop/default/application.yaml");
  EXPECT_EQ(mappings.resolve_nacos_address("dev", "a:b", "x").to_string(), "prod/a:b/default/x");
  EXPECT_EQ(mappings.resolve_nacos_address("staging", "public", "dev").to_string(), "staging/public/default/dev");
}

TEST(NameMappings, HaveTheDataCenterDc1UntilOneIsMapped) {
  EXPECT_THAT(NameMappings().consul_datacenters(), ElementsAre("dc1"));
  const NameMappings mappings(
      {{NameMappingKind::consul_datacenter, "us", "local"}, {NameMappingKind::consul_datacenter, "eu", "local"}});
  EXPECT_THAT(mappings.consul_datacenters(), ElementsAre("eu", "us"));
}

TEST(NameMappings, NeedANameThatClientsCanSendAndAValidTarget) {
  EXPECT_TRUE(validate(NameMappingEntry{NameMappingKind::spring_label, "release/1.2", "default"}));
  EXPECT_TRUE(validate(NameMappingEntry{NameMappingKind::nacos_data_id, "db.url", "db/url"}));
  for (const NameMappingEntry& invalid : {NameMappingEntry{NameMappingKind::nacos_group, "a b", "shop"},
                                          NameMappingEntry{NameMappingKind::nacos_group, "G", "a/b"},
                                          NameMappingEntry{NameMappingKind::spring_label, "", "default"},
                                          NameMappingEntry{NameMappingKind::spring_label, "a\n", "default"},
                                          NameMappingEntry{NameMappingKind::consul_datacenter, "eu", "dc1"}})
    EXPECT_FALSE(validate(invalid)) << invalid.name;
}

TEST(NameMappings, AreParsedFromLists) {
  constexpr auto kGroup = NameMappingKind::nacos_group;
  EXPECT_THAT(parse_mappings(kGroup, "a=b, c = d").value(),
              ElementsAre(NameMappingEntry{kGroup, "a", "b"}, NameMappingEntry{kGroup, "c", "d"}));
  EXPECT_TRUE(parse_mappings(kGroup, " ")->empty());
  for (const char* invalid : {"a", "a=", "=a", "a=b,", "a=b,a=c", "a=b/c"})
    EXPECT_FALSE(parse_mappings(kGroup, invalid)) << invalid;
}

TEST(NameMappings, DivideAGroupByTheMostSpecificPattern) {
  const NameMappings mappings(
      *parse_mappings(NameMappingKind::nacos_group,
                      "G=rest, G/order*=order, G/order-api*=api, G/order*.json=rules, G/order=exact, G/*-flow=flow"));
  for (const auto& [data_id, application] : {std::pair("order.yml", "order"),
                                             {"order-api.json", "api"},
                                             {"order.json", "rules"},
                                             {"order", "exact"},
                                             {"order-flow", "order"},
                                             {"pay-flow", "flow"},
                                             {"orde", "rest"}})
    EXPECT_EQ(mappings.resolve_nacos_application("G", data_id), application) << data_id;
  EXPECT_EQ(mappings.resolve_nacos_application("H", "order.yml"), "H");
  for (const char* name : {"G/", "/a", "G*/a", "G/a/b", "G/a b"})
    EXPECT_FALSE(validate_mapping_name(NameMappingKind::nacos_group, name)) << name;
}

}  // namespace
}  // namespace cc
