#include <gmock/gmock.h>

#include "server/api/native/test_api.h"

namespace cc::api::native {
namespace {

using testing::HasSubstr;

boost::json::array instances(TestApi& api, const std::string& query = "") {
  return json_body(api.get("/v1/instances" + query)).at("items").as_array();
}

TEST(Instances, ReturnTheVersionOfEachClient) {
  TestApi api;
  constexpr auto kKey = "/v1/configs/dev/shop/default/a.yaml";
  api.put(kKey, "a: 1\n");
  api.get(kKey, {{"User-Agent", "shop/1"}, {"X-Config-Instance", "shop-1"}});
  auto instance = instances(api, "?address=dev/shop/default/a.yaml").at(0).as_object();
  EXPECT_EQ(instance.at("client").as_string(), "shop/1");
  EXPECT_EQ(instance.at("protocol").as_string(), "config-center");
  EXPECT_EQ(instance.at("release").as_int64(), 1);
  EXPECT_FALSE(instance.at("behind").as_bool());
  api.put(kKey, "a: 2\n");
  instance = instances(api, "?prefix=dev/").at(0).as_object();
  EXPECT_EQ(instance.at("release").as_int64(), 1);
  EXPECT_TRUE(instance.at("behind").as_bool());
  api.get(kKey, {{"User-Agent", "shop/1"}, {"X-Config-Instance", "shop-1"}});
  EXPECT_FALSE(instances(api).at(0).at("behind").as_bool());
}

TEST(Instances, IncludeOnlyClientsThatMayRead) {
  TestApi api;
  constexpr auto kKey = "/v1/configs/dev/shop/default/a.yaml";
  api.put(kKey, "a: 1\n");
  const std::string latest = "?after=" + std::to_string(api.node.view().revision());
  EXPECT_EQ(api.get(kKey + latest, {{"User-Agent", "python"}}, "").status, 401u);
  EXPECT_TRUE(instances(api).empty());
  EXPECT_EQ(api.get(kKey + latest, {{"X-Config-Instance", "shop-1"}}).status, 304u);
  EXPECT_EQ(instances(api).size(), 1u);
}

TEST(Instances, ExcludeUsersWhoNameNoInstance) {
  TestApi api;
  constexpr auto kKey = "/v1/configs/dev/shop/default/a.yaml";
  api.put(kKey, "a: 1\n");
  EXPECT_EQ(api.get(kKey).status, 200u);
  EXPECT_TRUE(instances(api).empty());
}

TEST(Instances, AreListedInPages) {
  TestApi api;
  for (const std::string name : {"a", "b", "c"}) {
    api.put("/v1/configs/dev/shop/default/" + name, "x");
    api.get("/v1/configs/dev/shop/default/" + name, {{"X-Config-Instance", "shop-" + name}});
  }
  const auto first = json_body(api.get("/v1/instances?limit=2"));
  EXPECT_EQ(first.at("items").as_array().size(), 2u);
  const auto rest = json_body(api.get("/v1/instances?limit=2&cursor=" + std::string(first.at("next").as_string())));
  ASSERT_EQ(rest.at("items").as_array().size(), 1u);
  EXPECT_EQ(rest.at("items").at(0).at("address").as_string(), "dev/shop/default/c");
  EXPECT_FALSE(rest.contains("next"));
  EXPECT_THAT(std::string(api.get("/v1/instances?cursor=*").body()), HasSubstr("cursor"));
  EXPECT_THAT(std::string(api.get("/v1/instances?address=a&prefix=b").body()),
              HasSubstr(R"("reason":"key_with_prefix")"));
}

}  // namespace
}  // namespace cc::api::native
