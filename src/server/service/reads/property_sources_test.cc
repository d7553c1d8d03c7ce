#include "server/service/reads/property_sources.h"

#include <boost/asio/post.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/service/configs/configs.h"
#include "server/service/reads/snapshot.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class PropertySourcesTest : public testing::Test {
 protected:
  void publish_test_config(std::string_view key, std::string content) {
    ASSERT_TRUE(node.run(
        publish_config(node.services(), node.admin_context(),
                       {.address = ConfigAddress::parse(key).value(), .source = NewContent{std::move(content)}})));
  }
  PropertySources sources(const PropertySourcesRequest& request) {
    EXPECT_TRUE(authorize_property_sources(node.services(), node.admin_context(), request));
    return node.run(resolve_property_sources(node.services(), node.admin_context(), request)).value()->sources;
  }
  static std::vector<std::string> names(const PropertySources& sources) {
    std::vector<std::string> names;
    for (const PropertySource& source : sources)
      names.push_back(source.name);
    return names;
  }

  TestNode node;
};

TEST_F(PropertySourcesTest, HaveTheOrderOfSpringBoot) {
  for (const char* application : {"shop", "application"}) {
    for (const char* name : {"application.yml", "application-dev.yml"})
      publish_test_config(std::string("dev/") + application + "/default/" + name, "a: 1");
  }
  EXPECT_THAT(names(sources({.environment = "dev", .applications = {"shop"}, .profiles = {"dev"}})),
              ElementsAre("dev/shop/default/application-dev.yml", "dev/application/default/application-dev.yml",
                          "dev/shop/default/application.yml", "dev/application/default/application.yml"));
  EXPECT_THAT(names(sources({.environment = "dev", .applications = {"application"}})),
              ElementsAre("dev/application/default/application.yml"));
}

TEST_F(PropertySourcesTest, PreferTheConfigOfAClusterToThatOfDefault) {
  publish_test_config("dev/shop/default/application.yml", "a: 1");
  publish_test_config("dev/shop/default/application.properties", "a=1");
  publish_test_config("dev/shop/north/application.yml", "a: 2");
  EXPECT_THAT(names(sources({.environment = "dev", .applications = {"shop"}, .cluster = "north"})),
              ElementsAre("dev/shop/north/application.yml", "dev/shop/default/application.properties"));
}

TEST_F(PropertySourcesTest, ListConfigsThatHaveNoSource) {
  const PropertySourcesRequest request{
      .environment = "dev", .applications = {"shop"}, .cluster = "north", .profiles = {"dev"}};
  publish_test_config("dev/shop/default/application-dev.yml", "a: 1");
  publish_test_config("dev/shop/default/application.yml", "a: 1");
  publish_test_config("dev/shop/north/application.yml", "spring.config.activate.on-profile: eu\na: 2");
  publish_test_config("dev/shop/default/application-eu.yml", "a: 3");
  const ConfigAddress deleted = ConfigAddress::parse("dev/shop/default/application-dev.yml").value();
  ASSERT_TRUE(node.run(delete_config(node.services(), node.admin_context(), deleted, "", {})));
  EXPECT_THAT(names(sources(request)), IsEmpty());
  const auto found = *node.run(resolve_property_sources(node.services(), node.admin_context(), request)).value();
  std::vector<std::string> configs;
  for (const SearchedConfig& config : found.config_precedences)
    configs.push_back(config.address);
  EXPECT_THAT(configs, ElementsAre("dev/shop/default/application-dev.yml", "dev/shop/north/application.yml",
                                   "dev/shop/default/application.yml"));
}

TEST_F(PropertySourcesTest, MergeListsAsAWhole) {
  publish_test_config("dev/shop/default/application.yml", "hosts: [a, b, c]\nempty: [1]\nport: 1\nname: x\n");
  publish_test_config("dev/shop/default/application-dev.yml", "hosts: [z]\nempty: []\nport: 2\n");
  const auto found = sources({.environment = "dev", .applications = {"shop"}, .profiles = {"dev"}});
  EXPECT_THAT(merge_spring_sources(found), ElementsAre(FlatKeyValue{"name", "x"}, FlatKeyValue{"hosts[0]", "z"},
                                                       FlatKeyValue{"empty", ""}, FlatKeyValue{"port", "2"}));
  EXPECT_EQ(max_source_revision(found), node.view().find("dev/shop/default/application-dev.yml")->revision);
}

TEST_F(PropertySourcesTest, ValidateNames) {
  const auto code = [&](const PropertySourcesRequest& request) {
    return authorize_property_sources(node.services(), node.admin_context(), request).error().code;
  };
  EXPECT_EQ(code({.environment = "dev", .applications = {}}), Code::invalid_argument);
  EXPECT_EQ(code({.environment = "dev/shop", .applications = {"a"}}), Code::invalid_argument);
  EXPECT_EQ(code({.environment = "dev", .applications = {"a/b"}}), Code::invalid_argument);
  EXPECT_EQ(code({.environment = "dev", .applications = std::vector<std::string>(100, "a")}), Code::invalid_argument);
  const std::vector<std::string> many(16, "a");
  EXPECT_EQ(code({.environment = "dev", .applications = {"a"}, .profiles = many, .config_base_names = many}),
            Code::invalid_argument);
}

TEST(SourceNames, CountOnceAtTheirFirstPlace) {
  EXPECT_THAT(parse_name_list("eu, dev,,eu,dev ,a"), ElementsAre("eu", "dev", "a"));
  EXPECT_THAT(parse_name_list("a,b,a"), ElementsAre("a", "b"));
}

// --- flat keys of one config ---

TEST_F(PropertySourcesTest, OfASnapshotAreThoseOfItsStartIfConfigsChangeDuringParsing) {
  const std::string large = "dev/shop/default/application.properties", imported = "dev/shop/default/db.properties";
  publish_test_config(imported, "db=old");
  publish_test_config(large, "spring.config.import=db.properties\na=" + std::string(100'000, 'x'));
  const Revision start = node.view().revision();
  const RequestContext ctx = node.admin_context();
  const contract::ConfigSnapshotRequest request{
      .environment = "dev", .application = "shop", .cluster = "default", .configs = {"application.properties"}};
  const auto change_both = [&] {
    for (const std::string& address : {large, imported}) {
      Release changed = *node.view().find(address);
      changed.revision = node.view().revision() + 1;
      changed.content = "db=new";
      const Revision revision = changed.revision;
      node.view().update(std::array{view::PackedRelease::pack(std::move(changed))}, revision);
    }
  };
  const auto take = [&]() -> Task<Result<ConfigSnapshot>> {
    // This runs while a worker parses the large config, and therefore before its import is known.
    asio::post(node.services().io, change_both);
    co_return co_await take_config_snapshot(node.services(), ctx, request);
  };
  const ConfigSnapshot snapshot = node.run(take()).value();
  EXPECT_EQ(node.view().revision(), start + 2);
  EXPECT_EQ(snapshot.view_revision, start);
  EXPECT_EQ(snapshot.cursor.revision, start);
  EXPECT_THAT(names(snapshot.property_sources->sources), ElementsAre(imported, large));
  EXPECT_EQ(snapshot.property_sources->sources.front().document->keys, (FlatKeyValues{{"db", "old"}}));
}

class FlatConfigsTest : public PropertySourcesTest {
 protected:
  FlatConfigPtr get(FlatConfigCache& flat, std::string_view key) {
    return node.run(flat.get_or_parse(node.services(), node.admin_context(), node.view().find(key))).value();
  }
};

TEST_F(FlatConfigsTest, AreComputedOncePerRelease) {
  FlatConfigCache flat;
  publish_test_config("dev/shop/default/a.yaml", "a: 1");
  const FlatConfigPtr first = get(flat, "dev/shop/default/a.yaml");
  EXPECT_EQ(first->documents.at(0).keys, (FlatKeyValues{{"a", "1"}}));
  EXPECT_EQ(get(flat, "dev/shop/default/a.yaml"), first);
  const std::size_t bytes = flat.size_bytes();
  publish_test_config("dev/shop/default/a.yaml", "a: 2");
  EXPECT_EQ(get(flat, "dev/shop/default/a.yaml")->documents.at(0).keys, (FlatKeyValues{{"a", "2"}}));
  EXPECT_EQ(flat.size_bytes(), bytes) << "the old release is removed";
}

TEST_F(FlatConfigsTest, AreNotKeptForTheReleaseThatAPublishReplaces) {
  publish_test_config("dev/shop/default/a.yaml", "a: 1");
  publish_test_config("dev/shop/default/a.yaml", "b: 2");
  EXPECT_EQ(node.services().flat_config_cache.size_bytes(), 0U);
}

TEST_F(FlatConfigsTest, AreComputedOnceForConcurrentRequests) {
  FlatConfigCache flat;
  publish_test_config("dev/shop/default/large.properties", "a=" + std::string(100'000, 'x'));
  const ReleasePtr release = node.view().find("dev/shop/default/large.properties");
  std::vector<std::shared_ptr<TestNode::TaskHandle<Result<FlatConfigPtr>>>> running;
  for (int i = 0; i < 100; ++i)
    running.push_back(node.start(flat.get_or_parse(node.services(), node.admin_context(), release)));
  const FlatConfigPtr first = running.front()->wait_for_result().value();
  for (std::size_t i = 1; i < running.size(); ++i)
    EXPECT_EQ(running[i]->wait_for_result().value(), first);
}

TEST_F(FlatConfigsTest, LimitTheirMemory) {
  FlatConfigCache flat(10'000);
  for (int i = 0; i < 20; ++i) {
    const std::string key = "dev/shop/default/" + std::to_string(i) + ".properties";
    publish_test_config(key, "a=" + std::string(2000, 'x'));
    get(flat, key);
    EXPECT_LE(flat.size_bytes(), 10'000U);
  }
}

}  // namespace
}  // namespace cc::service
