#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/api/apollo/routes.h"
#include "server/api/native/test_api.h"

namespace cc::api::apollo {
namespace {

using testing::ElementsAre;

void add_native_and_apollo_routes(http::Router& router, service::ServiceContext& services) {
  native::add_all_routes(router, services);
  add_routes(router, services);
}

// As behind a load balancer: all requests have the same connection address and credential.
TEST(ApolloConfigs, AreReadByInstancesWithTheAddressThatTheySend) {
  native::TestApi api{add_native_and_apollo_routes};
  ASSERT_LT(api.put("/v1/configs/dev/shop/default/application.yaml", "a: 1\n").status, 300u);
  for (const std::string ip : {"10.0.0.5", "10.0.0.6", "10.0.0.7"})
    ASSERT_EQ(api.get("/apollo/dev/configs/shop/default/application?ip=" + ip).status, 200u);
  std::vector<std::string> addresses;
  for (const auto& item : native::json_body(api.get("/v1/instances")).at("items").as_array())
    addresses.emplace_back(item.at("ip").as_string());
  EXPECT_THAT(addresses, ElementsAre("10.0.0.5", "10.0.0.6", "10.0.0.7"));
}

// Also "not modified" and "not found" can be out of date.
TEST(ApolloConfigs, AreMarkedInEachFormIfTheyMayBeStale) {
  native::TestApi api{add_native_and_apollo_routes};
  ASSERT_LT(api.put("/v1/configs/dev/shop/default/application.yaml", "a: 1\n").status, 300u);
  const std::string target = "/apollo/dev/configs/shop/default/application";
  const std::string key(native::json_body(api.get(target)).at("releaseKey").as_string());
  const std::vector<std::string> targets{target, target + "?releaseKey=" + key, target + "-missing",
                                         "/apollo/dev/configfiles/raw/shop/default/application.yaml"};
  for (const bool stale : {false, true}) {
    api.node.cluster().leaderless = stale;
    for (const std::string& item : targets)
      EXPECT_EQ(api.get(item).header("X-Config-Stale"), stale ? "true" : "") << item;
  }
}

TEST(ApolloConfigs, AreSentAgainWhenADeletionMakesAnotherOneOfTheSameRevisionEffective) {
  native::TestApi api{add_native_and_apollo_routes};
  const auto published = api.post("/v1/configs", R"({"configs": [
    {"address": "dev/shop/default/application.yaml", "content": "a: all\n"},
    {"address": "dev/shop/north/application.yaml", "content": "a: north\n"}]})");
  ASSERT_EQ(published.status, 200u) << published.body();
  const std::string target = "/apollo/dev/configs/shop/north/application";
  const auto first = native::json_body(api.get(target));
  EXPECT_EQ(first.at("configurations").at("a"), "north");
  const std::string known = target + "?releaseKey=" + std::string(first.at("releaseKey").as_string());
  EXPECT_EQ(api.get(known).status, 304u);
  ASSERT_EQ(api.send(http::Method::delete_, "/v1/configs/dev/shop/north/application.yaml").status, 200u);
  const auto response = api.get(known);
  ASSERT_EQ(response.status, 200u);
  EXPECT_EQ(native::json_body(response).at("configurations").at("a"), "all");
}

}  // namespace
}  // namespace cc::api::apollo
