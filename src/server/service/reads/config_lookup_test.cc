#include "server/service/reads/config_lookup.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/service/configs/configs.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

using testing::ElementsAre;

class LookupTest : public testing::Test {
 protected:
  void publish_test_config(std::string_view key, std::string content) {
    ASSERT_TRUE(node.run(
        publish_config(node.services(), node.admin_context(),
                       {.address = ConfigAddress::parse(key).value(), .source = NewContent{std::move(content)}})));
  }
  std::string found(std::vector<std::string_view> clusters, std::vector<std::string> names) {
    const auto release =
        find_config(node.view(), "dev", "shop", cluster_search_order(clusters), names, view::kBaselineInstance);
    return release ? release->address_text : "";
  }
  TestNode node;
};

TEST_F(LookupTest, FallsBackToTheDefaultCluster) {
  EXPECT_THAT(cluster_search_order(std::vector<std::string_view>{"north", "", "north", "south"}),
              ElementsAre("north", "south", "default"));
  EXPECT_THAT(cluster_search_order(std::vector<std::string_view>{"default"}), ElementsAre("default"));

  publish_test_config("dev/shop/default/a.yaml", "a: 1");
  publish_test_config("dev/shop/north/b.yaml", "b: 1");
  EXPECT_EQ(found({"north"}, {"a.yaml"}), "dev/shop/default/a.yaml");
  EXPECT_EQ(found({"north"}, {"a.yaml", "b.yaml"}), "dev/shop/north/b.yaml") << "the cluster comes before the name";
  EXPECT_EQ(found({"south"}, {"b.yaml"}), "");
}

TEST_F(LookupTest, DoesNotFindConfigsOfOtherApplicationsBySlashesInAName) {
  publish_test_config("dev/shop/north/default/a.yaml", "a: 1");
  EXPECT_EQ(find_config(node.view(), "dev/shop", "north", "default", "a.yaml", view::kBaselineInstance), nullptr);
  EXPECT_EQ(find_config(node.view(), "dev", "shop/north", "default", "a.yaml", view::kBaselineInstance), nullptr);
  EXPECT_NE(find_config(node.view(), "dev", "shop", "north/default", "a.yaml", view::kBaselineInstance), nullptr)
      << "a folder of a cluster";
}

}  // namespace
}  // namespace cc::service
