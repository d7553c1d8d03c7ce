#include <boost/json.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "base/test_errors.h"
#include "importers/source.h"

namespace cc::importers {
namespace {

using testing::ElementsAre;

using Pairs = std::vector<std::pair<std::string, std::string>>;

// In the format of `consul kv export`.
std::vector<ZipEntry> make_export(const Pairs& pairs) {
  boost::json::array all;
  for (const auto& [key, value] : pairs)
    all.push_back({{"key", key}, {"flags", 0}, {"value", to_base64(value)}});
  return {{.name = "kv.json", .content = boost::json::serialize(all)}};
}

std::vector<std::string> import_consul_pairs(const Pairs& pairs, const SourceOptions& options = {}) {
  std::vector<std::string> out;
  const auto found = read_source_configs(SourceKind::consul, options, make_export(pairs));
  if (!found) return {found.error().message};
  for (const SourceConfig& config : found->configs)
    out.push_back(config.source_name + " -> " + config.path() + ": " + config.content);
  return out;
}

TEST(Consul, ImportsValuesAsConfigsAndSkipsDirectories) {
  EXPECT_THAT(import_consul_pairs({{"shop/", ""}, {"shop/app.json", "{}"}, {"shop/db/url", "x"}}),
              ElementsAre("shop/app.json -> shop/default/app.json: {}", "shop/db/url -> shop/default/db/url: x"));
  EXPECT_THAT(import_consul_pairs({{"shop/app.json", "{}"}}, {.target = {"dev", "orders", "north"}}),
              ElementsAre("shop/app.json -> orders/north/shop/app.json: {}"));
  EXPECT_THAT(import_consul_pairs({{"repo/main/shop/a.yml", "a: 1"}, {"else/b", ""}}, {.strip_prefix = "repo/main/"}),
              ElementsAre("repo/main/shop/a.yml -> shop/default/a.yml: a: 1"));
}

TEST(Consul, ImportsDocumentsOfSpringCloudConsulIntoTheirApplications) {
  EXPECT_THAT(import_consul_pairs({{"config/application/data", "level=info"},
                                   {"config/shop,dev/data", "port: 1\n"},
                                   {"config/shop/data", "a: {b: 1}\n"}}),
              ElementsAre("config/application/data -> application/default/application.properties: level=info",
                          "config/shop,dev/data -> shop/default/application-dev.yml: port: 1\n",
                          "config/shop/data -> shop/default/application.yml: a: {b: 1}\n"));
}

TEST(Consul, CombinesPropertiesOfSpringCloudConsulIntoOneFile) {
  EXPECT_THAT(import_consul_pairs({{"config/shop/db/url", "jdbc:x"}, {"config/shop/port", "80"}},
                                  {.layout = ConsulLayout::spring}),
              ElementsAre("config/shop/… -> shop/default/application.properties: db.url=jdbc:x\nport=80\n"));
}

TEST(Consul, ConvertsOnlyTheDirectoryOfSpring) {
  EXPECT_THAT(import_consul_pairs({{"config/shop/data", "a: 1\n"}, {"shop/a.json", "{}"}}),
              ElementsAre("shop/a.json -> shop/default/a.json: {}",
                          "config/shop/data -> shop/default/application.yml: a: 1\n"));
}

TEST(Consul, RejectsOtherFiles) {
  const auto found = read_source_configs(SourceKind::consul, {}, {{.name = "x", .content = "{}"}});
  ASSERT_FALSE(found);
  EXPECT_THAT(found.error(), HasReason("not_consul_export"));
}

}  // namespace
}  // namespace cc::importers
