#include "documents/merge/merge_order.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc {
namespace {

using Names = std::vector<std::string>;

Names names_in(const MergeOrder& order) {
  Names names;
  for (const OrderedConfig& config : order.configs)
    names.emplace_back(config.name);
  return names;
}

// Returns the merged names; the last one wins.
Names merged_in(std::string_view environment, const Names& names, const Names& profiles = {"default"}) {
  return names_in(order_configs({.names = names, .environment = environment, .profiles = profiles}));
}

TEST(MergeOrder, OverlayOfAProfileOrOfTheEnvironmentWinsOverItsBase) {
  for (const Names& names : std::vector<Names>{{"config.yaml", "config.prod.yaml", "config.dev.yaml"},
                                               {"config.yaml", "config-prod.json", "config-dev.json"},
                                               {"db/pool.toml", "db/pool_prod.toml", "db/pool_test.toml"},
                                               {"a.json", "a.Production.json", "a.Development.json"},
                                               {"default.json", "production.json", "test.json"},
                                               {".env", ".env.production", ".env.staging"},
                                               {"shop.env", "prod.env", "staging.env"}}) {
    const Names expected{names[0], names[1]};
    EXPECT_EQ(merged_in("prod", names), expected);
    EXPECT_EQ(merged_in("prod-eu", names), expected);
    EXPECT_EQ(merged_in("prod", names, {"eu"}), expected);
    EXPECT_EQ(merged_in("dev", names, {"PRODUCTION"}), expected);
  }
}

TEST(MergeOrder, OverlayOfAnotherStageIsLeftOutEvenIfTheEnvironmentHasNone) {
  EXPECT_EQ(merged_in("prod", {"a.json", "a.Development.json"}), Names{"a.json"});
  EXPECT_EQ(merged_in("live", {"a.json", "a.dev.json", "a.live.json"}), (Names{"a.json", "a.live.json"}));
}

TEST(MergeOrder, NameWithoutABaseIsNoOverlay) {
  const Names names{"load-test.yaml", "mail.template.json", "test.yaml"};
  EXPECT_EQ(merged_in("prod", names, {"eu"}), names);
}

TEST(MergeOrder, OverlayOfAnotherStagesConfigIsLeftOutWithOrWithoutIt) {
  Names names{"default.json", "staging-eu.json"};
  EXPECT_EQ(merged_in("staging", names, {"staging"}), names);
  EXPECT_EQ(merged_in("prod", names, {"prod"}), Names{"default.json"});
  names.emplace_back("staging.json");
  EXPECT_EQ(merged_in("prod", names, {"prod"}), Names{"default.json"});
}

TEST(MergeOrder, ProfileSelectsOnlyTheOverlayOfTheCurrentStage) {
  const Names names{"default.json", "prod-eu.json", "staging-eu.json"};
  EXPECT_EQ(merged_in("prod", names, {"eu"}), (Names{"default.json", "prod-eu.json"}));
  EXPECT_EQ(merged_in("live", names, {"prod", "eu"}), (Names{"default.json", "prod-eu.json"}));
  EXPECT_EQ(merged_in("staging", names, {"eu"}), (Names{"default.json", "staging-eu.json"}));
  EXPECT_EQ(merged_in("prod", {"a.json", "a.Production.eu.json", "a.Staging.json", "a.Staging.eu.json"}, {"eu"}),
            (Names{"a.json", "a.Production.eu.json"}));
  EXPECT_EQ(merged_in("prod", {".env", ".env.production.eu", ".env.staging.eu"}, {"eu"}),
            (Names{".env", ".env.production.eu"}));
}

TEST(MergeOrder, NameThatSelectsThisStageOrAProfileIsNoConfigOfAnotherStage) {
  EXPECT_EQ(merged_in("live", {"default.json", "prod-eu.json"}, {"prod-eu", "eu"}),
            (Names{"default.json", "prod-eu.json"}));
  EXPECT_EQ(merged_in("prod", {"default.json", "qa-prod.json"}), (Names{"default.json", "qa-prod.json"}));
  EXPECT_EQ(merged_in("prod", {"load-test-eu.yaml", "load-test-a.yaml"}, {"eu"}), Names{"load-test-eu.yaml"});
}

TEST(MergeOrder, SampleOrStageOfAnotherStagesOverlayIsLeftOutWithOrWithoutIt) {
  Names names{"config.yaml", "config-dev.example.yaml", "config.dev.test.yaml"};
  EXPECT_EQ(merged_in("prod", names), Names{"config.yaml"});
  names.insert(names.end(), {"config-dev.yaml", "config.dev.yaml"});
  EXPECT_EQ(merged_in("prod", names), Names{"config.yaml"});
}

TEST(MergeOrder, OtherOverlaysWinOverTheirBaseUnlessAnotherProfileIsGiven) {
  const Names names{"order.yaml", "order-eu.yaml", "order.us.yaml"};
  EXPECT_EQ(merged_in("prod", names), names);
  EXPECT_EQ(merged_in("prod", names, {"eu"}), (Names{"order.yaml", "order-eu.yaml"}));
  EXPECT_EQ(merged_in("prod", names, {"us", "eu"}), (Names{"order.yaml", "order.us.yaml", "order-eu.yaml"}));
}

TEST(MergeOrder, SpringsConfigsWinInTheirLayerAndNeedTheirProfile) {
  const Names names{"z.yaml", "application.yaml", "z-prod.yaml", "application-prod.yaml"};
  EXPECT_EQ(merged_in("dev", names, {"Prod"}), names);
  EXPECT_EQ(merged_in("prod", names), Names(names.begin(), names.end() - 1));
}

TEST(MergeOrder, LocalFilesOfDotenvAndNodeConfigWin) {
  const Names dotenv{".env.defaults", ".env", ".env.production", ".env.local", ".env.production.local"};
  EXPECT_EQ(merged_in("prod", dotenv), dotenv);
  EXPECT_EQ(merged_in("dev", dotenv), (Names{".env.defaults", ".env", ".env.local"}));
  const Names node_config{"default.json", "production.json", "local.json", "local-production.json"};
  EXPECT_EQ(merged_in("prod", node_config), node_config);
  EXPECT_EQ(merged_in("prod", {"prod.yaml", "local.yaml"}), (Names{"local.yaml", "prod.yaml"}));
}

TEST(MergeOrder, SamplesAreLeftOut) {
  EXPECT_EQ(merged_in("prod", {".env.example", ".env.local.sample"}), Names{});
  EXPECT_EQ(merged_in("prod", {".env", "example.env", "a.yaml", "a.example.yaml", "a.yaml.dist"}),
            (Names{".env", "a.yaml"}));
}

TEST(MergeOrder, OptionalNamesCountOnlyAsSpringsConfigsOrAsOverlays) {
  const Names names{"a.yaml"}, profiles{"eu"};
  const Names shared{"a.eu.yaml", "a.us.yaml", "b.yaml", "b-eu.yaml", "application.yml", "application-us.yml"};
  EXPECT_EQ(names_in(order_configs({.names = names, .optional_names = shared, .profiles = profiles})),
            (Names{"a.yaml", "application.yml", "a.eu.yaml"}));
}

TEST(MergeOrder, ExplicitListKeepsItsOrderAndGetsOnlyTheOverlaysOfProfiles) {
  const Names names{"b.yaml", ".env.example", "a.yaml"}, profiles{"eu"};
  const Names others{"a.eu.yaml", "b-eu.yaml", "a.prod.yaml", "application.yml"};
  EXPECT_EQ(names_in(order_configs({.names = names,
                                    .is_explicit = true,
                                    .optional_names = others,
                                    .environment = "prod",
                                    .profiles = profiles})),
            (Names{"b.yaml", ".env.example", "a.yaml", "b-eu.yaml", "a.eu.yaml"}));
}

}  // namespace
}  // namespace cc
