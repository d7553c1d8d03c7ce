#include "server/api/apollo/request.h"

#include <memory>
#include <string>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::api::apollo {
namespace {

using testing::ElementsAre;
using testing::StartsWith;

http::Request request_for(std::string target) {
  http::Request request;
  request.target = std::move(target);
  return request;
}

TEST(ApolloNamespace, SelectsKeysOrOneText) {
  const auto keys = NamespaceName::parse("TEST.common.PROPERTIES");
  EXPECT_EQ(keys.name, "TEST.common");
  EXPECT_FALSE(keys.is_text);
  EXPECT_THAT(keys.candidate_config_names, ElementsAre("TEST.common.properties", "TEST.common.yaml", "TEST.common.yml",
                                                       "TEST.common.json", "TEST.common.toml"));
  const auto text = NamespaceName::parse("rules.Yaml");
  EXPECT_TRUE(text.is_text);
  EXPECT_THAT(text.candidate_config_names, ElementsAre("rules.Yaml"));
  EXPECT_FALSE(NamespaceName::parse(".yaml").is_text);
}

TEST(ApolloNotifications, ParsesAListOrASingleNotification) {
  const auto watched = parse_watched_namespaces(
      request_for("/?notifications=%5B%7B%22namespaceName%22%3A%20%22a%22%2C%20%22notificationId%22%3A%20-1%7D%2C%7B%22"
                  "namespaceName%22%3A%22b.txt%22%2C%22notificationId%22%3A7%7D%2C%7B%7D%5D"));
  ASSERT_TRUE(watched);
  ASSERT_EQ(watched->size(), 2U);
  EXPECT_EQ(watched->at(0).name.name, "a");
  EXPECT_EQ(watched->at(0).notification_id, 0U);
  EXPECT_EQ(watched->at(1).notification_id, 7U);
  EXPECT_EQ(parse_watched_namespaces(request_for("/?namespace=a&notificationId=5"))->at(0).notification_id, 5U);
  for (const char* none : {"/", "/?notifications=", "/?notifications=%5B%5D", "/?notifications=%7B%7D"})
    EXPECT_FALSE(parse_watched_namespaces(request_for(none))) << none;
}

ReleasePtr release_at(std::string key, Revision revision) {
  auto result = std::make_shared<Release>();
  result->address_text = std::move(key);
  result->revision = revision;
  return result;
}

TEST(ApolloReleaseKey, IdentifiesTheMergedReleases) {
  const ReleasePtr own = release_at("dev/shop/default/a", 7), shared = release_at("dev/application/default/a", 5);
  EXPECT_THAT(make_release_key(own, nullptr), StartsWith("r7-"));
  EXPECT_THAT(make_release_key(nullptr, shared), StartsWith("r5-"));
  EXPECT_EQ(make_release_key(own, shared), make_release_key(own, nullptr) + "+" + make_release_key(nullptr, shared));
  EXPECT_NE(make_release_key(own, nullptr), make_release_key(release_at("dev/shop/north/a", 7), nullptr));
}

TEST(ApolloKnownRevision, ReadsTheLastRevisionOfTheClient) {
  EXPECT_EQ(client_known_revision(request_for("/a")), 0U);
  EXPECT_EQ(client_known_revision(request_for("/a?ip=1&releaseKey=&messages=")), 0U);
  EXPECT_EQ(client_known_revision(request_for("/a?releaseKey=r7%2Br12")), 12U);
  EXPECT_EQ(client_known_revision(request_for("/a?releaseKey=r7-00000099%2Br12-5d41402a")), 12U);
  EXPECT_EQ(client_known_revision(request_for("/a?messages=%7B%22details%22%3A%7B%22x%22%3A9%7D%7D&releaseKey=old")),
            9U);
  EXPECT_EQ(client_known_revision(request_for("/a?messages=x")), 0U);
}

TEST(ApolloSignature, AcceptsSeveralFormsOfTheTarget) {
  EXPECT_THAT(candidate_signed_uris(request_for("/apollo/prod/configs/a/b/%E4%B8%AD?x=%20"), 2),
              ElementsAre("/apollo/prod/configs/a/b/%E4%B8%AD?x=%20", "/configs/a/b/%E4%B8%AD?x=%20",
                          "/apollo/prod/configs/a/b/中?x=%20", "/configs/a/b/中?x=%20"));
  EXPECT_THAT(candidate_signed_uris(request_for("/apollo/prod//configs/a"), 2),
              ElementsAre("/apollo/prod//configs/a", "/configs/a"));
  EXPECT_THAT(candidate_signed_uris(request_for("/configs/a/b/c"), 0), ElementsAre("/configs/a/b/c"));
}

}  // namespace
}  // namespace cc::api::apollo
