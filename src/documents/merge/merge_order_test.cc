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
  const Names names{"load-test.yaml", "local-cache.yaml", "mail.template.json"};
  EXPECT_EQ(merged_in("prod", names, {"eu"}), names);
}

TEST(MergeOrder, VariantIsLeftOutWhetherOrNotItsWordIsKnown) {
  for (const auto& [merged, others] : std::vector<std::pair<Names, Names>>{
           {{"appsettings.json"}, {"appsettings.Docker.json", "appsettings.Staging.eu.json"}},
           {{".env"}, {".env.local.demo", ".env.review"}},
           {{"default.json"}, {"custom-environment-variables.json", "ctf.yml"}},
           {{"settings.yml", "settings/production.yml"}, {"settings/review.yml", "settings.local.yml"}},
           {{"config.yaml", "config-prod.yaml"}, {"config-loadtest.yaml", "config.pre-prod.yaml"}},
           {{"prod.yml"}, {"local.yml", "staging.yml"}},
           {{"common/app.yml", "prod/app.yml"}, {"dev/app.yml", "dev/db.yml", "review/app.yml"}},
           {{}, {"config.dev.yaml", "dev.yml", "application-docker.yml"}}}) {
    Names all = others;
    all.insert(all.end(), merged.begin(), merged.end());
    EXPECT_EQ(merged_in("prod", all), merged);
  }
  EXPECT_EQ(merged_in("dev", {"local.yml", "prod.yml"}, {"local"}), Names{"local.yml"});
  EXPECT_EQ(merged_in("pre-prod-eu", {"a.yml", "a.prod.yml", "a.preprod.yml"}), (Names{"a.yml", "a.preprod.yml"}));
}

TEST(MergeOrder, NameThatMayBeAPartOrAVariantStaysMergedAndIsUnclear) {
  const Names names{"order.yaml", "order-db.yaml", "db/docker.yml", "db/prod.yml", "common.yaml"};
  Names unclear;
  for (const MergeOrder order = order_configs({.names = names, .environment = "prod"});
       const OrderedConfig& config : order.configs)
    if (config.is_unclear) unclear.emplace_back(config.name);
  EXPECT_EQ(unclear, (Names{"db/docker.yml", "order-db.yaml"}));
}

TEST(MergeOrder, DeclarationSelectsByItsPatternsAndTheProfilesOfTheEnvironment) {
  const MergeDeclaration declaration{.patterns = {"z.json", "parts/*.yml", "z.{profile}.json", "secrets.json"},
                                     .profiles = {{"live", {"Production", "EU"}}}};
  const Names names{"secrets.json", "z.eu.json", "z.Production.JSON", "z.live.json",     "parts/b.yml",
                    "parts/a.yml",  "z.json",    "other.json",        "merge-order.yaml"};
  const Names shared{"application.yml", "parts/c.yml"};
  const MergeOrder order =
      order_configs({.names = names, .optional_names = shared, .environment = "live", .declaration = &declaration});
  EXPECT_EQ(names_in(order), (Names{"application.yml", "z.json", "parts/a.yml", "parts/b.yml", "z.Production.JSON",
                                    "z.eu.json", "secrets.json"}));
  ASSERT_EQ(order.left_out.size(), 2U);
  EXPECT_EQ(order.left_out[0].reason, LeftOutConfig::Reason::undeclared);
  EXPECT_EQ(order.left_out[1].profile, "live");
}

TEST(MergeOrder, ProposalMergesWhatTheNamesDoInEachEnvironment) {
  for (const Names& names : std::vector<Names>{
           {"appsettings.json", "appsettings.Production.json", "appsettings.Development.json", "log.json"},
           {".env", ".env.defaults", ".env.local", ".env.production", ".env.production.local", ".env.example"},
           {"default.json", "production.json", "test.json", "local.json", "local-production.json"},
           {"settings.yml", "settings/production.yml", "settings/development.yml"},
           {"config.yaml", "production.yaml", "dev/db.yaml", "prod/db.yaml"},
           {"application.yml", "application-prod.yml", "application-dev.yml", "bootstrap.yml", "bootstrap-prod.yml"}}) {
    const std::string text = format_merge_declaration(propose_merge_declaration(names, "prod"));
    const auto declaration = parse_merge_declaration(flatten_config(ConfigFormat::yaml, text).value());
    ASSERT_TRUE(declaration) << text;
    for (const char* const environment : {"prod", "dev"}) {
      EXPECT_EQ(names_in(order_configs({.names = names, .environment = environment, .declaration = &*declaration})),
                merged_in(environment, names))
          << text;
    }
  }
}

TEST(MergeOrder, OverlayOfAnotherStagesConfigIsLeftOutWithOrWithoutIt) {
  Names names{"default.json", "staging-eu.json"};
  EXPECT_EQ(merged_in("staging", names, {"eu"}), names);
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
  EXPECT_EQ(merged_in("prod", {"load-test-eu.yaml", "load-test-a.yaml"}, {"eu"}), Names{"load-test-eu.yaml"});
}

TEST(MergeOrder, SampleOrStageOfAnotherStagesOverlayIsLeftOutWithOrWithoutIt) {
  Names names{"config.yaml", "config-dev.example.yaml", "config.dev.test.yaml"};
  EXPECT_EQ(merged_in("prod", names), Names{"config.yaml"});
  names.insert(names.end(), {"config-dev.yaml", "config.dev.yaml"});
  EXPECT_EQ(merged_in("prod", names), Names{"config.yaml"});
}

TEST(MergeOrder, OverlaysWinInTheOrderOfTheirProfiles) {
  const Names names{"order.yaml", "order-eu.yaml", "order.us.yaml"};
  EXPECT_EQ(merged_in("prod", names), (Names{"order.yaml", "order-eu.yaml"}));
  EXPECT_EQ(merged_in("prod", names, {"eu"}), (Names{"order.yaml", "order-eu.yaml"}));
  EXPECT_EQ(merged_in("prod", names, {"us", "eu"}), (Names{"order.yaml", "order.us.yaml", "order-eu.yaml"}));
}

TEST(MergeOrder, SpringsConfigsWinInTheirLayer) {
  const Names names{"z.yaml", "application.yaml", "z-prod.yaml", "application-prod.yaml"};
  EXPECT_EQ(merged_in("dev", names, {"Prod"}), names);
  EXPECT_EQ(merged_in("prod", names), names);
}

TEST(MergeOrder, LocalFilesOfDotenvAndNodeConfigWin) {
  const Names dotenv{".env.defaults", ".env", ".env.production", ".env.local", ".env.production.local"};
  EXPECT_EQ(merged_in("prod", dotenv), dotenv);
  EXPECT_EQ(merged_in("dev", dotenv), (Names{".env.defaults", ".env", ".env.local"}));
  const Names node_config{"default.json", "production.json", "local.json", "local-production.json"};
  EXPECT_EQ(merged_in("prod", node_config), node_config);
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
