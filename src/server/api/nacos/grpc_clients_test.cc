#include "server/api/nacos/grpc_clients.h"

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "base/test_errors.h"
#include "server/api/nacos/payload.h"
#include "server/service/access/users.h"
#include "server/service/changes/changes.h"
#include "server/service/configs/configs.h"
#include "server/service/instances/test_instances.h"
#include "server/service/test_node.h"

namespace cc::api::nacos {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

// One message, in either direction.
struct Message {
  std::string type;
  json::object body;
};
Message read(std::string_view bytes) {
  const GrpcPayload payload = parse_grpc_payload(bytes).value();
  return {std::string(payload.message_type), json::parse(payload.json).as_object()};
}

struct FakePeer final : grpc::Peer {
  const std::string& remote_address() const override { return address_; }
  bool send(std::string message) override {
    if (takes) sent.push_back(read(message));
    return takes;
  }
  void close() override { is_closed = true; }

  // The data IDs of all pushes since the last call.
  std::vector<std::string> pushed() {
    std::vector<std::string> names;
    for (const Message& message : std::exchange(sent, {}))
      if (message.type == "ConfigChangeNotifyRequest") names.emplace_back(message.body.at("dataId").as_string());
    return names;
  }

  std::vector<Message> sent;
  bool takes = true, is_closed = false;

 private:
  std::string address_ = "10.0.0.9";
};

class NacosClients : public testing::Test {
 protected:
  NacosClients() { map({{NameMappingKind::nacos_namespace, "public", "dev"}}); }
  void map(const std::vector<NameMappingEntry>& mappings) {
    service::replace_mappings_if_changed(node.services(), std::make_shared<const NameMappings>(mappings));
    clients.on_mappings_changed();
  }

  struct Connection {
    std::unique_ptr<FakePeer> peer = std::make_unique<FakePeer>();
    std::unique_ptr<grpc::Service> service;
  };
  Connection connect(bool registers = true) {
    Connection connection;
    connection.service = clients.accept_client(*connection.peer);
    if (registers)
      connection.service->on_message(
          "/BiRequestStream/requestBiStream",
          encode_grpc_payload("ConnectionSetupRequest", R"({"clientVersion":"test 1","tenant":null})"));
    return connection;
  }

  // Sends a request with the token of the administrator.
  Message send_request(Connection& connection, std::string_view type, const json::object& body,
                       std::string token = "admin") {
    if (token == "admin") token = node.make_bearer_token("admin").substr(std::string_view("Bearer ").size());
    std::string message = encode_grpc_payload(type, json::serialize(body));
    if (!token.empty()) message += header("accessToken", token);
    return read(node.run(connection.service->handle_call("/Request/request", std::move(message))).value());
  }
  // A second Metadata: protobuf allows a message to be continued.
  static std::string header(std::string_view name, std::string_view value) {
    const auto field = [](char tag, std::string_view bytes) {
      std::string out(1, tag);
      for (std::size_t size = bytes.size();; size >>= 7) {
        out += static_cast<char>((size & 0x7f) | (size > 0x7f ? 0x80 : 0));
        if (size <= 0x7f) return out.append(bytes);
      }
    };
    return field(0x12, field(0x3a, field(0x0a, name) + field(0x12, value)));
  }

  static json::object config(std::string_view data_id, std::string_view tenant = "") {
    return {{"dataId", data_id}, {"group", "shop"}, {"tenant", tenant}};
  }
  Message publish(Connection& by, std::string_view data_id, std::string_view content, std::string_view expected = "") {
    json::object request = config(data_id);
    request["content"] = content;
    request["casMd5"] = expected;
    request["additionMap"] = {{"type", "text"}, {"betaIps", ""}};
    return send_request(by, "ConfigPublishRequest", request);
  }
  // The configs that the response lists as changed.
  json::array listen(Connection& by, std::string_view data_id, std::string_view md5, std::string_view tenant = "") {
    json::object entry = config(data_id, tenant);
    entry["md5"] = md5;
    const Message response =
        send_request(by, "ConfigBatchListenRequest", {{"listen", true}, {"configListenContexts", {entry}}});
    EXPECT_EQ(response.type, "ConfigChangeBatchListenResponse");
    return response.body.at("changedConfigs").as_array();
  }
  // Advances the clock while the clients are silent.
  void pass(std::chrono::milliseconds time) {
    node.clock().advance(time);
    // the timer that checks the clients uses the real clock
    const auto deadline = std::chrono::steady_clock::now() + 250ms;
    node.run_until([&] { return std::chrono::steady_clock::now() >= deadline; });
    node.run_until_idle();  // the timer may have expired while this thread waited for a processor
  }

  service::TestNode node;
  GrpcClientRegistry clients{node.services()};
};

TEST_F(NacosClients, RefusesMetadataThatIsNotUtf8) {
  const std::string message = encode_grpc_payload("HealthCheckRequest", "{}");
  EXPECT_TRUE(parse_grpc_payload(message + header("app", "订单")));
  EXPECT_FALSE(parse_grpc_payload(message + header("app", "\xff")));
  EXPECT_FALSE(parse_grpc_payload(encode_grpc_payload("\xff", "{}")));
}

TEST_F(NacosClients, MustRegisterFirst) {
  Connection stranger = connect(false);
  EXPECT_EQ(send_request(stranger, "ServerCheckRequest", {}).body.at("supportAbilityNegotiation"), true);
  const Message rejection = send_request(stranger, "ConfigQueryRequest", config("a"));
  EXPECT_EQ(rejection.type, "ErrorResponse");
  EXPECT_EQ(rejection.body.at("errorCode"), 301);
  EXPECT_EQ(clients.client_count(), 0U);
  {
    Connection client = connect();
    EXPECT_EQ(send_request(client, "HealthCheckRequest", {}, "").body.at("resultCode"), 200);
    EXPECT_EQ(clients.client_count(), 1U);
  }
  EXPECT_EQ(clients.client_count(), 0U);
}

TEST_F(NacosClients, ReadPublishAndDeleteConfigs) {
  Connection client = connect();
  Message missing = send_request(client, "ConfigQueryRequest", config("a"));
  EXPECT_EQ(missing.type, "ConfigQueryResponse");
  EXPECT_EQ(missing.body.at("resultCode"), 500);
  EXPECT_EQ(missing.body.at("errorCode"), 300);

  EXPECT_EQ(publish(client, "a", "名称: 😀\r\n").body.at("success"), true);
  const Message found = send_request(client, "ConfigQueryRequest", config("a", "public"));
  EXPECT_EQ(found.body.at("content"), "名称: 😀\r\n");
  EXPECT_EQ(found.body.at("md5"), json::string(md5_hex("名称: 😀\r\n")));
  EXPECT_EQ(found.body.at("contentType"), "text");

  EXPECT_EQ(publish(client, "a", "2", md5_hex("no")).body.at("errorCode"), 500);
  EXPECT_EQ(publish(client, "a", "", "").body.at("errorCode"), 400);
  EXPECT_EQ(send_request(client, "ConfigRemoveRequest", config("a")).body.at("success"), true);
  EXPECT_EQ(send_request(client, "ConfigRemoveRequest", config("a")).body.at("success"), true);
  EXPECT_EQ(send_request(client, "ConfigQueryRequest", config("a")).body.at("errorCode"), 300);
}

TEST_F(NacosClients, NeedPermissions) {
  Connection client = connect();
  publish(client, "a", "1");
  for (const char* token : {"", "wrong"}) {
    const Message rejection = send_request(client, "ConfigQueryRequest", config("a"), token);
    EXPECT_EQ(rejection.type, "ConfigQueryResponse");
    EXPECT_EQ(rejection.body.at("errorCode"), 403);
    EXPECT_EQ(send_request(client, "ConfigBatchListenRequest", {{"configListenContexts", {config("a")}}}, token)
                  .body.at("errorCode"),
              403);
  }
}

TEST_F(NacosClients, GetAnErrorForServiceDiscovery) {
  Connection client = connect();
  const Message rejection = send_request(client, "InstanceRequest", {});
  EXPECT_EQ(rejection.type, "InstanceResponse");
  EXPECT_EQ(rejection.body.at("errorCode"), 501);
  EXPECT_EQ(send_request(client, "SomethingRequest", {}).body.at("errorCode"), 302);
}

// The labels and the address that the client sent when it connected select the gray release.
TEST_F(NacosClients, AreNotifiedOfTheirGrayReleases) {
  Connection writer = connect(), other = connect(), labelled = connect(false);
  labelled.service->on_message("/BiRequestStream/requestBiStream",
                               encode_grpc_payload("ConnectionSetupRequest", R"({"labels":{"zone":"a"}})"));
  publish(writer, "a", "1");
  EXPECT_THAT(listen(labelled, "a", md5_hex("1")), IsEmpty());
  EXPECT_THAT(listen(other, "a", md5_hex("1")), IsEmpty());
  const ConfigAddress address = ConfigAddress::parse("dev/shop/default/a").value();
  const auto started =
      node.run(service::open_change(node.services(), node.admin_context(),
                                    {.edits = {{.address = address, .content = "2"}},
                                     .targeting = contract::Targeting{.labels = std::vector<std::string>{"zone=a"}}}));
  ASSERT_TRUE(started) << started.error().message;
  node.run_until_idle();
  EXPECT_THAT(labelled.peer->pushed(), ElementsAre("a"));
  EXPECT_THAT(other.peer->pushed(), IsEmpty());
  EXPECT_EQ(send_request(labelled, "ConfigQueryRequest", config("a")).body.at("content"), "2");
  EXPECT_EQ(send_request(other, "ConfigQueryRequest", config("a")).body.at("content"), "1");
  EXPECT_THAT(listen(labelled, "a", md5_hex("2")), IsEmpty());
  ASSERT_TRUE(node.run(service::stop_change(node.services(), node.admin_context(), {.number = started->number})));
  node.run_until_idle();
  EXPECT_THAT(labelled.peer->pushed(), ElementsAre("a"));
  EXPECT_THAT(other.peer->pushed(), IsEmpty());
  EXPECT_EQ(listen(labelled, "a", md5_hex("2")).size(), 1U);
}

TEST_F(NacosClients, AreListedWithTheAddressThatTheySend) {
  service::InstanceRegistry instances;
  node.services().instances = &instances;
  Connection writer = connect(), client = connect(false);
  publish(writer, "a", "1");
  // clientIp.
  const std::string metadata =
      "\x42\x09"
      "192.0.2.2";
  client.service->on_message("/BiRequestStream/requestBiStream",
                             encode_grpc_payload("ConnectionSetupRequest", "{}") + "\x12\x0b" + metadata);
  send_request(client, "ConfigQueryRequest", config("a"));
  const auto listed = service::list_local_instances(instances, "dev/shop/default/a", node.clock().wall_time());
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed[0].ip, "192.0.2.2");
}

TEST_F(NacosClients, AreNotifiedOfChanges) {
  Connection writer = connect(), first = connect(), other = connect();
  EXPECT_THAT(listen(first, "a", ""), IsEmpty());
  EXPECT_THAT(listen(other, "a", "", "public"), IsEmpty());
  publish(writer, "a", "1");
  node.run_until_idle();
  ASSERT_EQ(first.peer->sent.size(), 1U);
  EXPECT_FALSE(first.peer->sent.front().body.contains("tenant")) << "as the client named it";
  ASSERT_EQ(other.peer->sent.size(), 1U);
  EXPECT_EQ(other.peer->sent.front().body.at("tenant"), "public");
  EXPECT_THAT(writer.peer->sent, IsEmpty());

  EXPECT_EQ(listen(first, "a", "").size(), 1U);
  EXPECT_THAT(listen(first, "a", md5_hex("1")), IsEmpty());
  first.peer->sent.clear();
  publish(writer, "a", "1");
  node.run_until_idle();
  EXPECT_THAT(first.peer->pushed(), IsEmpty()) << "the text is the same";
  send_request(writer, "ConfigRemoveRequest", config("a"));
  node.run_until_idle();
  EXPECT_THAT(first.peer->pushed(), ElementsAre("a"));
}

TEST_F(NacosClients, AreNotifiedAgainUntilTheyFetchTheConfig) {
  Connection writer = connect(), client = connect();
  listen(client, "a", "");
  listen(client, "b", "");
  publish(writer, "a", "1");
  publish(writer, "b", "1");
  node.run_until_idle();
  EXPECT_THAT(client.peer->pushed(), ElementsAre("a", "b"));
  send_request(client, "ConfigQueryRequest", config("a"));
  pass(400ms);
  EXPECT_THAT(client.peer->pushed(), ElementsAre("b"));
  EXPECT_THAT(listen(client, "b", md5_hex("1")), IsEmpty());
  pass(400ms);
  EXPECT_THAT(client.peer->pushed(), IsEmpty());
}

TEST_F(NacosClients, AreNotNotifiedAgainOfAConfigThatTheyMayNotRead) {
  node.create_user("li", {{.role = Role::viewer, .scope = {}}});
  const std::string li = node.make_bearer_token("li").substr(std::string_view("Bearer ").size());
  Connection writer = connect(), client = connect();
  publish(writer, "a", "1");
  json::object known = config("a");
  known["md5"] = md5_hex("1");
  const json::object listening{{"listen", true}, {"configListenContexts", {known}}};
  EXPECT_EQ(send_request(client, "ConfigBatchListenRequest", listening, li).body.at("resultCode"), 200);
  const ConfigAddress address = ConfigAddress::parse("dev/shop/default/a").value();
  const service::ProposedEdit secret{.address = address, .source = service::NewContent{"2"}, .secret = true};
  ASSERT_TRUE(node.run(service::publish_config(node.services(), node.admin_context(), secret)));
  node.run_until_idle();
  EXPECT_THAT(client.peer->pushed(), ElementsAre("a"));
  EXPECT_EQ(send_request(client, "ConfigQueryRequest", config("a"), li).body.at("errorCode"), 403);
  pass(400ms);
  EXPECT_THAT(client.peer->pushed(), IsEmpty());
}

TEST_F(NacosClients, AreDisconnectedWithoutAPushWhenTheirPermissionEnds) {
  const Grant viewer{.role = Role::viewer, .scope = {}};
  const auto listener = [&](const std::string& user, std::chrono::milliseconds lives) {
    node.create_user(user, {viewer});
    const std::string token = node.make_bearer_token(user, lives).substr(std::string_view("Bearer ").size());
    Connection client = connect();
    json::object known = config("a");
    known["md5"] = md5_hex("1");
    const json::object listening{{"listen", true}, {"configListenContexts", {known}}};
    EXPECT_EQ(send_request(client, "ConfigBatchListenRequest", listening, token).body.at("resultCode"), 200);
    return client;
  };
  Connection writer = connect();
  publish(writer, "a", "1");
  Connection stays = listener("li", 1h), deleted = listener("wu", 1h), without_role = listener("mei", 1h),
             expired = listener("tom", 1s);
  ASSERT_TRUE(node.run(service::delete_user(node.services(), node.admin_context(), "wu")));
  node.change_grant("mei", viewer, true);
  node.clock().advance(1s);
  publish(writer, "a", "2");
  node.run_until([&] { return deleted.peer->is_closed && without_role.peer->is_closed && expired.peer->is_closed; });
  for (const Connection* ended : {&deleted, &without_role, &expired})
    EXPECT_THAT(ended->peer->pushed(), IsEmpty());
  EXPECT_THAT(stays.peer->pushed(), testing::Contains("a"));
  EXPECT_FALSE(stays.peer->is_closed);
}

TEST_F(NacosClients, AreDisconnectedWhenAMappingChangesWhatTheyMayRead) {
  node.create_user("li", {{.role = Role::viewer, .scope = {.environment = "dev"}}});
  const std::string li = node.make_bearer_token("li").substr(std::string_view("Bearer ").size());
  const auto listener = [&](std::string_view tenant) {
    Connection client = connect();
    send_request(client, "ConfigBatchListenRequest", {{"configListenContexts", json::array{config("a", tenant)}}}, li);
    return client;
  };
  Connection loses = listener("public"), gains = listener("7f"), stays = listener("dev");
  map({{NameMappingKind::nacos_namespace, "public", "prod"}, {NameMappingKind::nacos_namespace, "7f", "dev"}});
  node.run_until([&] { return loses.peer->is_closed && gains.peer->is_closed; });
  EXPECT_THAT(loses.peer->pushed(), IsEmpty());
  EXPECT_FALSE(stays.peer->is_closed);
}

TEST_F(NacosClients, AreNotifiedLaterIfTheyReadSlowly) {
  Connection writer = connect(), client = connect();
  listen(client, "a", "");
  client.peer->takes = false;
  publish(writer, "a", "1");
  node.run_until_idle();
  client.peer->takes = true;
  pass(400ms);
  EXPECT_THAT(client.peer->pushed(), ElementsAre("a"));
}

TEST_F(NacosClients, AreNotNotifiedAfterUnsubscribing) {
  Connection writer = connect(), client = connect();
  listen(client, "a", "");
  listen(client, "b", "");
  send_request(client, "ConfigBatchListenRequest", {{"listen", false}, {"configListenContexts", {config("a")}}});
  client.service->on_message("", encode_grpc_payload("ConfigChangeNotifyResponse", "{}"));
  publish(writer, "a", "1");
  node.run_until_idle();
  EXPECT_THAT(client.peer->pushed(), IsEmpty());
  client.service->on_stream_closed();
  publish(writer, "b", "1");
  node.run_until_idle();
  EXPECT_THAT(client.peer->pushed(), IsEmpty());
  EXPECT_EQ(send_request(client, "ConfigQueryRequest", config("a")).body.at("errorCode"), 301);
}

TEST_F(NacosClients, KeepNewerContentThanTheNode) {
  Connection before = connect();
  publish(before, "a", "1");
  node.cluster().multi_node = true;
  node.cluster().leaderless = true;
  node.clock().advance(1ms);
  Connection client = connect();
  EXPECT_THAT(listen(client, "a", md5_hex("newer")), IsEmpty());
  EXPECT_EQ(listen(client, "a", "").size(), 1U) << "anything is newer than nothing";
  node.cluster().leaderless = false;
  pass(2s);
  EXPECT_THAT(client.peer->pushed(), ElementsAre("a")) << "it is asked once more";
  EXPECT_EQ(listen(client, "a", md5_hex("older")).size(), 1U);
}

TEST_F(NacosClients, ChangeNothingAtANodeThatIsBehind) {
  Connection client = connect();
  publish(client, "a", "1");
  const Revision before = node.view().revision();
  node.cluster().multi_node = node.cluster().leaderless = true;
  for (const Message& rejection :
       {publish(client, "a", "2"), send_request(client, "ConfigRemoveRequest", config("a"), "new")})
    EXPECT_TRUE(HasReason("nothing_was_changed").matches(std::string_view(rejection.body.at("message").as_string())));
  EXPECT_EQ(node.view().revision(), before);
}

TEST_F(NacosClients, AreSentToOtherNodesBeforeShutdown) {
  Connection client = connect();
  node.cluster().multi_node = true;
  clients.redirect_clients();
  pass(1s);
  ASSERT_EQ(client.peer->sent.size(), 1U);
  EXPECT_EQ(client.peer->sent.front().type, "ConnectResetRequest");
}

TEST_F(NacosClients, AreSentAwayFromANodeThatGetsNoChanges) {
  Connection client = connect();
  listen(client, "a", "");
  publish(client, "a", "1");  // while a push is due, the clients are checked often
  node.cluster().multi_node = true;
  node.cluster().status_hook = [](consensus::Status& status) { status.left_behind = true; };
  pass(1s);
  pass(6s);
  EXPECT_TRUE(std::ranges::any_of(client.peer->sent,
                                  [](const auto& message) { return message.type == "ConnectResetRequest"; }));
}

TEST(NacosPayload, IgnoresUnknownFields) {
  const std::string message = encode_grpc_payload("A", R"({"b":1})");
  const GrpcPayload payload = parse_grpc_payload(message).value();
  EXPECT_EQ(payload.message_type, "A");
  EXPECT_EQ(payload.json, R"({"b":1})");
  for (std::size_t size = 1; size < message.size(); ++size) {
    const auto cut = parse_grpc_payload(std::string_view(message).substr(0, size));
    if (cut) EXPECT_TRUE(cut->json.empty()) << size;  // the whole body is missing
  }
  EXPECT_TRUE(parse_grpc_payload(message + "\x48\x05"));  // another field
  EXPECT_FALSE(parse_grpc_payload("GET / HTTP/1.1"));
  EXPECT_FALSE(parse_grpc_payload(""));
}

}  // namespace
}  // namespace cc::api::nacos
