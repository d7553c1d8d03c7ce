#include "agent/kubernetes/object_data.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"

namespace cc::agent {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

class ObjectDataTest : public ::testing::Test {
 protected:
  FetchedConfig& publish(const std::string& name, ConfigFormat format, std::string content) {
    const std::string key = "dev/shop/default/" + name;
    return configs_.by_address[key] = {.address = key, .format = format, .content = std::move(content)};
  }
  Result<KubeObjectData> data(const std::string& object) const {
    TRY(const AgentSettings settings, parse_agent_settings("objects: [{" + object + "}]", "agent.yaml"));
    return render_object_data(settings.objects.front(), configs_, {});
  }
  std::string refusal(const std::string& object) const {
    const auto result = data(object);
    return result ? "" : result.error().message;
  }

 private:
  ConfigSet configs_;
};

TEST_F(ObjectDataTest, HasOneKeyForEachVariable) {
  publish("a.properties", ConfigFormat::properties, "server.port=80\nurl=:${server.port}\n");
  EXPECT_THAT(data("config_map: a, variables: dev/shop/default/, variable_prefix: X_").value(),
              ElementsAre(Pair("X_SERVER_PORT", "80"), Pair("X_URL", ":80")));
}

TEST_F(ObjectDataTest, DoesNotInsertVariablesOfTheAgent) {
  publish("a.properties", ConfigFormat::properties, "a=${PATH}\n");
  EXPECT_THAT(data("config_map: a, variables: dev/shop/default/").value(), ElementsAre(Pair("A", "${PATH}")));
}

TEST_F(ObjectDataTest, DoesNotGuessWhetherAPodSetsAVariable) {
  publish("a.properties", ConfigFormat::properties, "url=db://${HOST:localhost}/${db.name:shop}\n");
  EXPECT_THAT(refusal("config_map: a, variables: dev/shop/default/"), HasSubstr("variable HOST"));
  EXPECT_THAT(data("config_map: a, variables: dev/shop/default/, keep_placeholders: true").value(),
              ElementsAre(Pair("URL", "db://${HOST:localhost}/${db.name:shop}")));
  publish("b.properties", ConfigFormat::properties, "HOST=db\n");
  EXPECT_THAT(data("config_map: a, variables: dev/shop/default/").value(),
              ElementsAre(Pair("HOST", "db"), Pair("URL", "db://db/shop")));
}

TEST_F(ObjectDataTest, HasOneKeyForEachFile) {
  publish("a.txt", ConfigFormat::text, "one");
  publish("sites/b.conf", ConfigFormat::text, "two");
  EXPECT_THAT(data("secret: a, files: [dev/shop/default/, {key: c, config: dev/shop/default/a.txt}]").value(),
              ElementsAre(Pair("a.txt", "one"), Pair("b.conf", "two"), Pair("c", "one")));
}

TEST_F(ObjectDataTest, NeverPutsASecretConfigIntoAConfigMap) {
  publish("a.properties", ConfigFormat::properties, "password=1\n").is_secret = true;
  for (const std::string use : {"variables: dev/shop/", "files: [dev/shop/default/a.properties]",
                                "files: [{key: a, configs: dev/shop/default/, format: json}]"}) {
    EXPECT_THAT(refusal("config_map: a, " + use), HasReason("kubernetes_secret_in_config_map"));
    EXPECT_EQ(refusal("secret: a, " + use), "");
  }
}

TEST_F(ObjectDataTest, RefusesInvalidAndCollidingKeys) {
  publish("one/a", ConfigFormat::text, "");
  publish("two/a", ConfigFormat::text, "");
  publish("a b", ConfigFormat::text, "");
  EXPECT_THAT(refusal("secret: a, files: [dev/shop/default/one/, dev/shop/default/two/]"),
              AllOf(HasSubstr("dev/shop/default/two/a"), HasReason("kubernetes_key_twice")));
  EXPECT_THAT(refusal("secret: a, files: [dev/shop/default/a b]"), HasReason("kubernetes_key_invalid"));
  EXPECT_THAT(refusal("secret: a, files: [dev/shop/default/c]"), HasReason("agent_config_not_found"));
}

TEST_F(ObjectDataTest, AllValuesTogetherMayHaveOneMebibyte) {
  publish("a", ConfigFormat::text, std::string(1u << 20, 'x'));
  EXPECT_EQ(refusal("secret: a, files: [dev/shop/]"), "");
  publish("b", ConfigFormat::text, "x");
  EXPECT_THAT(refusal("secret: a, files: [dev/shop/]"), HasSubstr("1048577 bytes"));
}

}  // namespace
}  // namespace cc::agent
