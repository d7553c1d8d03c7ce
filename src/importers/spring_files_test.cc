#include "importers/spring_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::importers {
namespace {

using testing::UnorderedElementsAre;

std::vector<std::string> import_spring_files(std::vector<std::string> names, const SourceOptions& options = {}) {
  std::vector<ZipEntry> files;
  for (std::string& name : names)
    files.push_back({.name = std::move(name), .content = ""});
  std::vector<std::string> out;
  for (const SourceConfig& config : spring_files_to_configs(files, options))
    out.push_back(config.source_name + " -> " + config.path());
  return out;
}

TEST(SpringFiles, BecomeDocumentsOfTheirApplication) {
  EXPECT_THAT(import_spring_files({"application.yml", "application-dev.yml", "shop.yml", "shop-dev.properties"}),
              UnorderedElementsAre("application.yml -> application/default/application.yml",
                                   "application-dev.yml -> application/default/application-dev.yml",
                                   "shop.yml -> shop/default/application.yml",
                                   "shop-dev.properties -> shop/default/application-dev.properties"));
}

TEST(SpringFiles, AreSplitAtAHyphenOnlyBeforeAKnownProfileOrAfterAKnownApplication) {
  EXPECT_THAT(import_spring_files({"order-service.yml", "order-service-dev.yml", "vets-service.yml"}),
              UnorderedElementsAre("order-service.yml -> order-service/default/application.yml",
                                   "order-service-dev.yml -> order-service/default/application-dev.yml",
                                   "vets-service.yml -> vets-service/default/application.yml"));
  EXPECT_THAT(import_spring_files({"shop-default.yml"}),
              UnorderedElementsAre("shop-default.yml -> shop/default/application-default.yml"));
  EXPECT_THAT(import_spring_files({"shop-dev.yml"}, {.profiles = {"dev"}}),
              UnorderedElementsAre("shop-dev.yml -> shop/default/application-dev.yml"));
  EXPECT_THAT(import_spring_files({"shop-dev.yml"}, {.applications = {"shop"}}),
              UnorderedElementsAre("shop-dev.yml -> shop/default/application-dev.yml"));
}

TEST(SpringFiles, WithTwoReadingsServeBoth) {
  EXPECT_THAT(import_spring_files({"order.yml", "order-worker.yml"}),
              UnorderedElementsAre("order.yml -> order/default/application.yml",
                                   "order-worker.yml -> order/default/application-worker.yml",
                                   "order-worker.yml -> order-worker/default/application.yml"));
  EXPECT_THAT(import_spring_files({"load-test.yml"}),
              UnorderedElementsAre("load-test.yml -> load/default/application-test.yml",
                                   "load-test.yml -> load-test/default/application.yml"));
}

TEST(SpringFiles, GiveAnApplicationOfOneReadingAllItsDocuments) {
  EXPECT_THAT(import_spring_files({"foo.yml", "foo-dev.yml", "foo-dev-db.yml"}),
              testing::IsSupersetOf({"foo-dev-db.yml -> foo-dev/default/application-db.yml",
                                     "foo-dev.yml -> foo-dev/default/application.yml"}));
}

TEST(SpringFiles, HaveTheReadingThatTheUserNames) {
  EXPECT_THAT(import_spring_files({"order-worker.yml"}, {.applications = {"order", "order-worker"}}),
              UnorderedElementsAre("order-worker.yml -> order-worker/default/application.yml"));
  EXPECT_THAT(import_spring_files({"order-worker.yml"}, {.profiles = {"worker"}}),
              UnorderedElementsAre("order-worker.yml -> order/default/application-worker.yml"));
}

TEST(SpringFiles, WithoutKeysKeepTheirPath) {
  EXPECT_THAT(import_spring_files({"field-mapping.json", "sql/init.sql"}),
              UnorderedElementsAre("field-mapping.json -> application/default/field-mapping.json",
                                   "sql/init.sql -> application/default/sql/init.sql"));
}

TEST(SpringFiles, ThatSpringDoesNotParseAreTextIfTheyAreInvalidOrWouldGiveKeys) {
  const auto configs = spring_files_to_configs(
      {{"valid.json", "{}"}, {"template.json", "{\"a\": ${a}}"}, {"application.json", "{}"}}, {});
  ASSERT_EQ(configs.size(), 3u);
  EXPECT_EQ(configs[0].format, std::nullopt);
  EXPECT_EQ(configs[1].format, ConfigFormat::text);
  EXPECT_EQ(configs[2].format, ConfigFormat::text);
}

TEST(SpringFiles, ThatOthersImportAreAlsoSharedUnderTheirName) {
  const auto configs = spring_files_to_configs(
      {{"shop.yml", "spring.config.import: optional:file:./common.yml"}, {"common.yml", "a: 1"}}, {});
  EXPECT_EQ(configs.back().path(), "application/default/common.yml");
}

TEST(SpringFiles, InDirectoriesBelongToTheApplicationOfTheDirectory) {
  EXPECT_THAT(import_spring_files(
                  {"shop/application.yml", "shop/shop-dev.yml", "shop/shop.yml", "shop/tls/ca.pem", "logback.xml"}),
              UnorderedElementsAre("shop/application.yml -> shop/default/application.yml",
                                   "shop/shop-dev.yml -> shop/default/application-dev.yml",
                                   "shop/shop.yml -> shop/default/application.yml",
                                   "shop/tls/ca.pem -> shop/default/tls/ca.pem",
                                   "logback.xml -> application/default/logback.xml"));
}

}  // namespace
}  // namespace cc::importers
