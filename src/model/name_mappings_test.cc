#include "model/name_mappings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc {
namespace {

using testing::ElementsAre;

TEST(NameMappings, MapNamesOfNacosOnceAndKeepOthers) {
  const NameMappings mappings({{MappingKind::nacos_namespace, "public", "dev"},
                               {MappingKind::nacos_namespace, "dev", "prod"},
                               {MappingKind::nacos_group, "DEFAULT_GROUP", "shop"},
                               {MappingKind::nacos_data_id, "shop.yaml", "application.yaml"}});
  EXPECT_EQ(mappings.key_of_nacos("", "DEFAULT_GROUP", "shop.yaml").to_string(), "dev/shop/default/application.yaml");
  EXPECT_EQ(mappings.key_of_nacos("dev", "a:b", "x").to_string(), "prod/a:b/default/x");
  EXPECT_EQ(mappings.key_of_nacos("staging", "public", "dev").to_string(), "staging/public/default/dev");
}

TEST(NameMappings, HaveTheDataCenterDc1UntilOneIsMapped) {
  EXPECT_THAT(NameMappings().datacenters(), ElementsAre("dc1"));
  const NameMappings mappings(
      {{MappingKind::consul_datacenter, "us", "local"}, {MappingKind::consul_datacenter, "eu", "local"}});
  EXPECT_THAT(mappings.datacenters(), ElementsAre("eu", "us"));
}

TEST(NameMappings, NeedANameThatClientsCanSendAndAValidTarget) {
  EXPECT_TRUE(check(Mapping{MappingKind::spring_label, "release/1.2", "default"}));
  EXPECT_TRUE(check(Mapping{MappingKind::nacos_data_id, "db.url", "db/url"}));
  for (const Mapping& invalid :
       {Mapping{MappingKind::nacos_group, "a b", "shop"}, Mapping{MappingKind::nacos_group, "G", "a/b"},
        Mapping{MappingKind::spring_label, "", "default"}, Mapping{MappingKind::spring_label, "a\n", "default"},
        Mapping{MappingKind::consul_datacenter, "eu", "dc1"}})
    EXPECT_FALSE(check(invalid)) << invalid.name;
}

TEST(NameMappings, AreParsedFromLists) {
  constexpr auto kGroup = MappingKind::nacos_group;
  EXPECT_THAT(parse_mappings(kGroup, "a=b, c = d").value(),
              ElementsAre(Mapping{kGroup, "a", "b"}, Mapping{kGroup, "c", "d"}));
  EXPECT_TRUE(parse_mappings(kGroup, " ")->empty());
  for (const char* invalid : {"a", "a=", "=a", "a=b,", "a=b,a=c", "a=b/c"})
    EXPECT_FALSE(parse_mappings(kGroup, invalid)) << invalid;
}

}  // namespace
}  // namespace cc
