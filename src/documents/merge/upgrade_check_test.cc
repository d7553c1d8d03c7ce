#include "documents/merge/upgrade_check.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc {
namespace {

using testing::ElementsAre;

std::vector<std::string> upgrade_findings(std::vector<StoredConfig> configs, bool is_from_1_1 = true) {
  std::ranges::sort(configs, {}, &StoredConfig::address);
  std::vector<std::string> lines;
  for (const UpgradeFinding& found : find_configs_read_differently(configs, is_from_1_1))
    lines.push_back(fmt::format("{} {} {}", found.address, to_string(found.kind), fmt::join(found.keys, ",")));
  return lines;
}

TEST(UpgradeCheck, ListsContentsThatAreRejectedOrReadDifferently) {
  EXPECT_THAT(upgrade_findings({{"prod/a/default/a.yaml", ConfigFormat::yaml, "a: [\n"},
                                {"prod/b/default/.env", ConfigFormat::env, "HOST=db\nURL=http://${HOST}\n"},
                                {"prod/c/default/.env.production", ConfigFormat::text, "A=1\n"},
                                {"prod/d/default/secret.yaml", ConfigFormat::yaml},
                                {"prod/e/default/e.yaml", ConfigFormat::yaml, "a: 1\n"}}),
              ElementsAre("prod/a/default/a.yaml rejected ", "prod/b/default/.env values URL",
                          "prod/c/default/.env.production stored_as_text ", "prod/d/default/secret.yaml not_checked "));
}

TEST(UpgradeCheck, ListsTheConfigsWhosePlaceInAMergeMatters) {
  EXPECT_THAT(upgrade_findings(
                  {{"prod/a/default/config.yaml", ConfigFormat::yaml, "{db: local, same: 1, hosts: [a, b]}"},
                   {"prod/a/default/config.dev.yaml", ConfigFormat::yaml, "debug: true"},
                   {"prod/a/default/config.eu.yaml", ConfigFormat::yaml, "zone: eu"},
                   {"prod/a/north/config.prod.yaml", ConfigFormat::yaml, "{db: prod, same: 1, hosts: [a], new: 1}"}}),
              ElementsAre("prod/a/default/config.dev.yaml left_out ", "prod/a/default/config.eu.yaml left_out ",
                          "prod/a/north/config.prod.yaml overrides db,hosts"));
}

TEST(UpgradeCheck, ListsWhatTheNamesLeaveOpenAndWhatNowWins) {
  EXPECT_THAT(
      upgrade_findings({{"prod/a/default/application.yaml", ConfigFormat::yaml, "{max-items: 1, db: {host: h}}"},
                        {"prod/a/default/application-prod.yaml", ConfigFormat::yaml, "maxItems: 2\ndb:\n"},
                        {"prod/b/default/db.yaml", ConfigFormat::yaml, "b: 1"},
                        {"prod/b/default/db-pool.yaml", ConfigFormat::yaml, "c: 1"},
                        {"prod/b/default/mq.yaml", ConfigFormat::yaml, "b: 2"},
                        {"prod/c/default/.env", ConfigFormat::env, "A=${HOST}/a\nB=${HOST:-b}\n"}},
                       false),
      ElementsAre("prod/a/default/application-prod.yaml values db,maxItems",
                  "prod/a/default/application-prod.yaml newly_merged ", "prod/b/default/db-pool.yaml ambiguous ",
                  "prod/b/default/mq.yaml ambiguous b", "prod/c/default/.env values A"));
}

TEST(UpgradeCheck, IsQuietIfProgramsGetTheSameValues) {
  EXPECT_THAT(upgrade_findings({{"prod/a/default/application.yaml", ConfigFormat::yaml, "a: 1"},
                                {"prod/a/default/application-dev.yaml", ConfigFormat::yaml, "a: 2"},
                                {"prod/a/default/db.yaml", ConfigFormat::yaml, "{a: 1, b: 1}"},
                                {"prod/a/default/mq.yaml", ConfigFormat::yaml, "c: 2"}}),
              ElementsAre());
}

}  // namespace
}  // namespace cc
