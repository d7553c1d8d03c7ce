#include "agent/merged_configs.h"

#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::agent {
namespace {

class MergedConfigsTest : public ::testing::Test {
 protected:
  using Values = std::map<std::string, std::string>;

  void put(const std::string& name, const std::string& yaml) {
    const std::string key = "dev/" + name;
    configs_.by_address[key] = {.address = key, .format = ConfigFormat::yaml, .content = yaml};
  }
  Values values(std::vector<std::string> names, const std::vector<std::string>& profiles = {}) {
    for (std::string& name : names)
      name.insert(0, "dev/");
    const MergedConfigs merged = merge_configs(configs_, names, profiles).value();
    warnings_ = merged.warnings;
    Values found;
    for (const FlatKeyValue& entry : merged.keys)
      if (!entry.key.starts_with("spring.")) found[entry.key] = entry.value;
    return found;
  }

  ConfigSet configs_;
  std::vector<std::string> warnings_;
};

TEST_F(MergedConfigsTest, UsesOnlyTheConfigsOfActiveProfiles) {
  put("shop/default/application.yml", "{db: local, spring.profiles.group.prod: mq}");
  put("shop/default/application-dev.yml", "{db: dev, debug: true}");
  put("shop/default/application-prod.yml", "db: prod");
  put("shop/default/application-mq.yml", "mq: m");
  EXPECT_EQ(values({"shop/default/"}, {"prod"}), (Values{{"db", "prod"}, {"mq", "m"}}));
  EXPECT_EQ(values({"shop/"}), (Values{{"db", "dev"}, {"debug", "true"}})) << "the environment is dev";
  EXPECT_EQ(values({"shop/default/", "shop/default/application-dev.yml"}), (Values{{"db", "dev"}, {"debug", "true"}}));
}

TEST_F(MergedConfigsTest, TakesAListFromOneConfig) {
  put("shop/default/a.yml", "hosts: [a, b]");
  put("shop/default/b", "hosts: [c]");
  EXPECT_EQ(values({"shop/default/a.yml", "shop/default/b"}), (Values{{"hosts[0]", "c"}}));
  EXPECT_EQ(values({"shop/default/"}), (Values{{"hosts[0]", "c"}}));
}

TEST_F(MergedConfigsTest, TreatsPrefixesAsTheApplicationsOfOneRequest) {
  put("all/default/application.yml", "{a: all, b: all, c: all}");
  put("all/default/application-prod.yml", "a: all-prod");
  put("all/default/log.yml", "log: imported");
  put("shop/default/application.yml", "{a: shop, b: shop, log: shop, spring.config.import: log.yml}");
  put("shop/default/other.yml", "{b: other, c: other}");
  EXPECT_EQ(values({"all/default/", "shop/default/"}, {"prod"}),
            (Values{{"a", "all-prod"}, {"b", "shop"}, {"c", "other"}, {"log", "imported"}}));
}

TEST_F(MergedConfigsTest, WarnsIfItTakesAnotherNameForAProfile) {
  put("shop/default/db.yml", "db: local");
  put("shop/default/db-prod.yml", "db: prod");
  put("shop/default/db-pool.yml", "pool: 5");
  EXPECT_EQ(values({"shop/default/"}, {"prod"}), (Values{{"db", "prod"}}));
  EXPECT_THAT(warnings_, ::testing::ElementsAre(::testing::HasSubstr("db-pool.yml is left out")));
  EXPECT_EQ(values({"shop/default/"}), (Values{{"db", "local"}, {"pool", "5"}}));
}

TEST_F(MergedConfigsTest, TakesTheOverlayOfTheEnvironmentWithoutAProfile) {
  put("shop/default/config.yaml", "{db: local, pool: 1}");
  put("shop/default/config.Development.yaml", "db: dev");
  put("shop/default/config.prod.yaml", "{db: prod, pool: 9}");
  EXPECT_EQ(values({"shop/default/"}), (Values{{"db", "dev"}, {"pool", "1"}}));
}

}  // namespace
}  // namespace cc::agent
