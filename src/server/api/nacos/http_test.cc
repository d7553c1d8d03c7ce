#include <memory>
#include <string>
#include <string_view>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/api/nacos/routes.h"
#include "server/api/native/test_api.h"

namespace cc::api::nacos {
namespace {

using http::Method;
using testing::HasSubstr;

void add_test_routes(http::Router& router, service::ServiceContext& services) {
  services.mappings = std::make_shared<const NameMappings>(std::vector<NameMappingEntry>{
      {NameMappingKind::nacos_namespace, "public", "dev"}, {NameMappingKind::nacos_group, "OLD", "shop"}});
  kProtocol.add_routes(router, services, {});
}

class NacosHttp : public testing::Test {
 protected:
  static std::string text(const http::Response& response) { return std::string(response.body()); }

  static std::string at(const std::string& data_id, const std::string& more = "") {
    return "/nacos/v1/cs/configs?dataId=" + data_id + "&group=shop" + more;
  }
  http::Response publish(const std::string& data_id, std::string_view content,
                         const native::TestApi::Headers& headers = {}) {
    return api.post("/nacos/v1/cs/configs",
                    "dataId=" + data_id + "&group=shop&type=text&content=" + percent_encode(content), headers);
  }
  // The response to a poll that sends `md5` for each config and waits.
  native::TestApi::PendingResponse poll(std::string_view listened, const native::TestApi::Headers& more = {}) {
    native::TestApi::Headers headers{{"Long-Pulling-Timeout", "30000"}};
    headers.insert(headers.end(), more.begin(), more.end());
    return api.start_request(Method::post, "/nacos/v1/cs/configs/listener",
                             "Listening-Configs=" + percent_encode(listened) + "&", headers);
  }

  native::TestApi api{add_test_routes};
};

TEST_F(NacosHttp, ReadsPublishedConfigs) {
  EXPECT_EQ(text(publish("a.yaml", "a: 1\r\nb: '名称 '\n")), "true");
  const auto response = api.get(at("a.yaml"));
  EXPECT_EQ(response.status, 200u);
  EXPECT_EQ(text(response), "a: 1\r\nb: '名称 '\n");
  EXPECT_EQ(response.header("Config-Type"), "text") << "as it was declared";
  EXPECT_EQ(response.header("Content-MD5"), md5_hex(text(response)));
  const ReleasePtr release = api.node.view().find("dev/shop/default/a.yaml");
  ASSERT_TRUE(release);
  EXPECT_EQ(release->author, "admin");
}

TEST_F(NacosHttp, PublishesContentThatIsNotEncodedCompletely) {
  const std::string content = "pool: 20  # 50% of the maximum\nuser: shop\n";  // as curl -d "content=$(cat a.yaml)"
  EXPECT_EQ(text(api.post("/nacos/v1/cs/configs", "dataId=a.yaml&group=shop&content=" + content + "&type=yaml")),
            "true");
  EXPECT_EQ(text(api.get(at("a.yaml"))), content);
  EXPECT_EQ(api.post("/nacos/v1/cs/configs", "dataId=b&group=shop&content=1#2&tag=x").status, 400u)
      << "what follows counts, too";
}

TEST_F(NacosHttp, RefusesHeadersAndFormsThatAreNotUtf8) {
  publish("a", "1");
  EXPECT_EQ(publish("a", "2", {{"betaIps", "10.0.0.1%\xff"}}).status, 400u);
  EXPECT_EQ(api.post("/nacos/v1/cs/configs", "dataId=a&group=shop&content=2&betaIps=10.0.0.1%25%FF").status, 400u);
  EXPECT_EQ(api.node.view().find("dev/shop/default/a")->overlay, nullptr);
}

TEST_F(NacosHttp, StoresTheAddressOfABetaReleaseWithoutItsZone) {
  publish("a", "1");
  EXPECT_EQ(text(publish("a", "2", {{"betaIps", "fe80::1%eth0"}})), "true");
  EXPECT_THAT(text(api.get(at("a", "&beta=true"))), HasSubstr(R"("betaIps":"fe80::1")"));
}

TEST_F(NacosHttp, MapsNamespacesToEnvironments) {
  publish("a", "1");
  EXPECT_EQ(text(api.get(at("a", "&tenant="))), "1");
  EXPECT_EQ(text(api.get(at("a", "&tenant=public"))), "1");
  EXPECT_EQ(text(api.get(at("a", "&tenant=dev"))), "1");
  EXPECT_EQ(api.get(at("a", "&tenant=prod")).status, 404u);
  EXPECT_EQ(text(api.get("/nacos/v1/cs/configs?dataId=a&group=OLD")), "1");
}

TEST_F(NacosHttp, LetsAdministratorsCreateANamespaceByPublishing) {
  EXPECT_EQ(text(api.post("/nacos/v1/cs/configs?tenant=new", "dataId=a&group=shop&content=1")), "true");
  EXPECT_EQ(text(api.get(at("a", "&tenant=new"))), "1");
  api.node.create_user("li", {{.role = Role::publisher, .scope = {}}});
  const auto rejection = api.send(Method::post, "/nacos/v1/cs/configs?tenant=other", "dataId=a&group=shop&content=1",
                                  {}, api.node.make_bearer_token("li"));
  EXPECT_EQ(rejection.status, 400u);
  EXPECT_THAT(text(rejection), HasSubstr("other"));
}

TEST_F(NacosHttp, Returns404ForMissingConfigsAndAcceptsTheirDeletion) {
  const auto missing = api.get(at("a"));
  EXPECT_EQ(missing.status, 404u);
  EXPECT_EQ(text(missing), "config data not exist\n");
  EXPECT_EQ(text(api.send(Method::delete_, at("a"))), "true");
  publish("a", "1");
  EXPECT_EQ(text(api.send(Method::delete_, at("a"))), "true");
  EXPECT_EQ(api.get(at("a")).status, 404u);
}

TEST_F(NacosHttp, SupportsCompareAndSet) {
  EXPECT_EQ(text(publish("a", "1", {{"casMd5", md5_hex("nothing")}})), "true") << "there was no config";
  const auto rejection = publish("a", "2", {{"casMd5", md5_hex("0")}});
  EXPECT_EQ(rejection.status, 500u);
  EXPECT_EQ(text(rejection), "false");
  EXPECT_EQ(text(publish("a", "2", {{"casMd5", md5_hex("1")}})), "true");
  EXPECT_EQ(text(api.get(at("a"))), "2");
}

TEST_F(NacosHttp, RejectsWhatCannotBeStored) {
  EXPECT_EQ(publish("a", " \n").status, 400u);
  EXPECT_EQ(publish("a%2Fb", "1").status, 400u);
  EXPECT_EQ(publish("a", "1", {{"betaIps", "10.0.0"}}).status, 400u);
  EXPECT_EQ(api.post("/nacos/v1/cs/configs", "dataId=a&group=shop&content=1&tag=x").status, 400u);
  EXPECT_EQ(api.post("/nacos/v1/cs/configs", "dataId=a&content=1").status, 400u);
  EXPECT_EQ(api.get(at("a")).status, 404u) << "nothing was published";
}

TEST_F(NacosHttp, StoresContentThatDoesNotMatchItsTypeAsText) {
  const auto type = [&](const std::string& type, const std::string& content) {
    api.post("/nacos/v1/cs/configs", "dataId=t" + type + "&group=shop&type=" + type + "&content=" + content);
    return to_string(api.node.view().find("dev/shop/default/t" + type)->format);
  };
  EXPECT_EQ(type("json", "%7B%7D"), "json");
  EXPECT_EQ(type("xml", "one"), "text");
  EXPECT_EQ(type("yml", "a"), "yaml");
  EXPECT_EQ(type("html", "a"), "text");
  EXPECT_EQ(publish("tjson", "no JSON").status, 400u) << "it has a format now";
}

TEST_F(NacosHttp, AcceptsATokenInTheQueryOrTheForm) {
  const std::string token = api.node.make_bearer_token("admin").substr(std::string_view("Bearer ").size());
  const auto anonymous = [&](Method method, const std::string& target, const std::string& body = "") {
    return api.send(method, target, body, {}, "");
  };
  EXPECT_EQ(anonymous(Method::get, at("a")).status, 403u);
  EXPECT_EQ(anonymous(Method::get, at("a", "&accessToken=wrong")).status, 403u);
  EXPECT_EQ(anonymous(Method::get, at("a", "&accessToken=" + token)).status, 404u);
  EXPECT_EQ(
      text(anonymous(Method::post, "/nacos/v1/cs/configs", "dataId=a&group=shop&content=1&accessToken=" + token + "&")),
      "true");
}

TEST_F(NacosHttp, HidesSecretConfigsWithoutPermission) {
  api.node.services().instances = nullptr;
  ASSERT_TRUE(publish("a", "hunter2").status == 200u);
  log::Command command;
  auto& config = *command.mutable_publish_configs()->add_configs();
  config.mutable_address()->set_environment("dev");
  config.mutable_address()->set_application("shop");
  config.mutable_address()->set_cluster("default");
  config.mutable_address()->set_name("s");
  config.set_format("text");
  config.set_content("hunter2");
  config.set_secret(true);
  api.node.must_propose(std::move(command));
  api.node.create_user("li", {{.role = Role::publisher, .scope = {}}});
  const std::string li = api.node.make_bearer_token("li");
  EXPECT_EQ(api.get(at("s"), {}, li).status, 403u);
  EXPECT_EQ(text(api.get(at("s"))), "hunter2");
  // The response must not confirm a guess of the content.
  const auto guess = [&](std::string_view text) {
    return api.send(Method::post, "/nacos/v1/cs/configs", "dataId=s&group=shop&content=x", {{"casMd5", md5_hex(text)}},
                    li);
  };
  EXPECT_EQ(guess("hunter1").status, 403u);
  EXPECT_EQ(guess("hunter2").status, 403u);
}

TEST_F(NacosHttp, AnswersAPollWithAnOldChecksumImmediately) {
  publish("a", "1");
  publish("b", "1");
  const std::string latest = md5_hex("1");
  EXPECT_EQ(text(poll("a\x02shop\x02old\x01"
                      "b\x02shop\x02" +
                      latest + "\x01")
                     ->wait_for_result()),
            "a%02shop%01\n");
  EXPECT_EQ(text(poll("a\x02shop\x02\x02public\x01")->wait_for_result()), "a%02shop%02public%01\n");
  EXPECT_EQ(text(poll("a\x02shop\x02\x02\x01")->wait_for_result()), "a%02shop%01\n") << "as Python writes no namespace";
  EXPECT_EQ(
      text(poll("a\x02shop\x02" + latest + "\x01", {{"Long-Pulling-Timeout-No-Hangup", "true"}})->wait_for_result()),
      "");
  EXPECT_EQ(api.post("/nacos/v1/cs/configs/listener", "x=1").status, 400u);
}

TEST_F(NacosHttp, AnswersAPollAfterAChange) {
  const auto waiting = poll(
      "none\x02shop\x02\x01"
      "a\x02shop\x02\x01");
  api.node.run_until_idle();
  EXPECT_FALSE(waiting->done());
  publish("a", "1");
  EXPECT_EQ(text(waiting->wait_for_result()), "a%02shop%01\n");

  const auto removed = poll("a\x02shop\x02" + md5_hex("1") + "\x01");
  api.node.run_until_idle();
  EXPECT_FALSE(removed->done());
  api.send(Method::delete_, at("a"));
  EXPECT_EQ(text(removed->wait_for_result()), "a%02shop%01\n");
}

TEST_F(NacosHttp, DoesNotSendOlderContentThanTheClientHas) {
  publish("a", "1");
  api.node.cluster().multi_node = true;
  api.node.cluster().leaderless = true;
  const auto waiting = poll("a\x02shop\x02" + md5_hex("newer") + "\x01");
  api.node.run_until_idle();
  EXPECT_FALSE(waiting->done()) << "perhaps the client has something newer";
  EXPECT_EQ(text(poll("a\x02shop\x02\x01")->wait_for_result()), "a%02shop%01\n") << "anything is newer than nothing";
  api.node.cluster().leaderless = false;
  publish("a", "2");
  EXPECT_EQ(text(waiting->wait_for_result()), "a%02shop%01\n");
}

TEST_F(NacosHttp, ReportsNoOlderContentAtTheEndOfAWait) {
  publish("a", "1");
  api.node.cluster().multi_node = true;
  api.node.cluster().leaderless = true;
  const auto waiting = poll("a\x02shop\x02" + md5_hex("newer") + "\x01");
  api.node.run_until_idle();
  EXPECT_FALSE(waiting->done());
  api.node.clock().advance(std::chrono::minutes(1));
  api.node.change_grant("admin", {.role = Role::viewer, .scope = {}});  // wakes the request
  EXPECT_EQ(text(waiting->wait_for_result()), "");
}

TEST_F(NacosHttp, WrapsResponsesOfLaterApiVersions) {
  EXPECT_EQ(text(api.post("/nacos/v2/cs/config", "namespaceId=dev&group=shop&dataId=a&content=1")),
            R"({"code":0,"message":"success","data":true})");
  EXPECT_EQ(text(api.get("/nacos/v2/cs/config?group=shop&dataId=a")), R"({"code":0,"message":"success","data":"1"})");
  const auto latest = native::json_body(api.get("/nacos/v3/client/cs/config?groupName=shop&dataId=a"));
  EXPECT_EQ(latest.at("data").at("content"), "1");
  EXPECT_EQ(latest.at("data").at("md5"), boost::json::string(md5_hex("1")));
  EXPECT_EQ(native::json_body(api.get("/nacos/v2/cs/config?group=shop&dataId=none")).at("code"), 20004);
}

TEST_F(NacosHttp, RejectsServiceDiscovery) {
  for (const auto method : {Method::get, Method::post, Method::put}) {
    const auto rejection = api.send(method, "/nacos/v1/ns/instance");
    EXPECT_EQ(rejection.status, 501u);
    EXPECT_THAT(text(rejection), HasSubstr("keeps configuration only"));
  }
}

}  // namespace
}  // namespace cc::api::nacos
