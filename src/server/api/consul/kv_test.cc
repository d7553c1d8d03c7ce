#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/api/consul/routes.h"
#include "server/api/native/test_api.h"
#include "server/service/instances/test_instances.h"

namespace cc::api::consul {
namespace {

using http::Method;
using testing::HasSubstr;

class ConsulKv : public testing::Test {
 protected:
  static std::string text(const http::Response& response) { return std::string(response.body()); }
  static std::uint64_t index(const http::Response& response) {
    return std::stoull(std::string(response.header("X-Consul-Index")));
  }
  // The only pair of a response.
  static boost::json::object pair(const http::Response& response) {
    return boost::json::parse(response.body()).as_array().at(0).as_object();
  }
  void put(const std::string& key, const std::string& value) {
    ASSERT_EQ(text(api.put("/v1/kv/" + key, value)), "true") << key;
  }

  native::TestApi api{
      [](http::Router& router, service::ServiceContext& services) { kProtocol.add_routes(router, services, {}); }};
  const std::string token = api.node.make_bearer_token("admin").substr(std::string_view("Bearer ").size());
};

TEST_F(ConsulKv, ReadsWrittenValues) {
  EXPECT_EQ(text(api.put("/v1/kv/dev/shop/default/a%20b?flags=18446744073709551615", "hello")), "true");
  const auto response = api.get("/v1/kv/dev/shop/default/a%20b");
  EXPECT_EQ(response.status, 200u);
  EXPECT_EQ(response.header("Content-Type"), "application/json");
  EXPECT_EQ(response.header("X-Consul-KnownLeader"), "true");
  const std::string revision = std::to_string(index(response));
  EXPECT_EQ(text(response), R"([{"LockIndex":0,"Key":"dev/shop/default/a b","Flags":18446744073709551615,)"
                            R"("Value":"aGVsbG8=","CreateIndex":)" +
                                revision + R"(,"ModifyIndex":)" + revision + "}]");
  EXPECT_EQ(text(api.get("/v1/kv/dev/shop/default/a%20b?raw")), "hello");
  EXPECT_THAT(text(api.get("/v1/kv/dev/shop/default/a%20b?pretty")),
              HasSubstr("[\n    {\n        \"LockIndex\": 0,\n"));
}

TEST_F(ConsulKv, IgnoresEqualValuesAndMissingFlags) {
  put("dev/shop/default/a?flags=7", "1");
  const auto first = index(api.get("/v1/kv/dev/shop/default/a"));
  put("dev/shop/default/a?flags=7", "1");
  EXPECT_EQ(index(api.get("/v1/kv/dev/shop/default/a")), first);
  put("dev/shop/default/a", "1");
  const auto now = pair(api.get("/v1/kv/dev/shop/default/a"));
  EXPECT_EQ(now.at("Flags").to_number<int>(), 0);
  EXPECT_EQ(now.at("CreateIndex").to_number<std::uint64_t>(), first);
  EXPECT_GT(now.at("ModifyIndex").to_number<std::uint64_t>(), first);
}

TEST_F(ConsulKv, SendsAnIndexForMissingKeys) {
  for (const char* target : {"dev/shop/default/none", "none", "dev/shop/", "dev/shop/none/?recurse", "x?keys"}) {
    const auto response = api.get(std::string("/v1/kv/") + target);
    EXPECT_EQ(response.status, 404u) << target;
    EXPECT_EQ(text(response), "");
    EXPECT_GT(index(response), 0u);
  }
  EXPECT_EQ(text(api.get("/v1/kv/?keys")), "[]");
}

TEST_F(ConsulKv, AsksTheLeaderOnlyForConsistentReads) {
  put("dev/shop/default/a", "1");
  service::FakeRaftCluster& group = api.node.cluster();
  group.multi_node = group.hold_barriers = true;
  for (const char* query : {"", "?raw", "?recurse", "?stale", "?stale&max_stale=1s"})
    EXPECT_EQ(api.get(std::string("/v1/kv/dev/shop/default/a") + query).status, 200u) << query;
  EXPECT_TRUE(group.held_barriers.empty());
  const auto read = api.start_request(Method::get, "/v1/kv/dev/shop/default/a?consistent");
  api.node.run_until([&] { return !group.held_barriers.empty(); });
  EXPECT_FALSE(read->done());
  group.held_barriers.front()({});
  EXPECT_EQ(read->wait_for_result().status, 200u);
  group.hold_barriers = false;
  group.leaderless = true;
  EXPECT_EQ(api.get("/v1/kv/dev/shop/default/a").status, 200u);
  EXPECT_EQ(api.get("/v1/kv/dev/shop/default/a?consistent").status, 503u);
}

TEST_F(ConsulKv, ListsByPrefix) {
  for (const char* key : {"dev/shop/default/b/2", "dev/shop/default/a", "dev/shop/default/b/1", "dev/shops/default/c"})
    put(key, "");
  EXPECT_EQ(text(api.get("/v1/kv/dev/shop?keys")),
            R"(["dev/shop/default/a","dev/shop/default/b/1","dev/shop/default/b/2","dev/shops/default/c"])");
  EXPECT_EQ(text(api.get("/v1/kv/dev/shop/default/?keys=&separator=%2F")),
            R"(["dev/shop/default/a","dev/shop/default/b/"])");
  EXPECT_EQ(text(api.get("/v1/kv/?keys&separator=/")), R"(["dev/"])");
  EXPECT_EQ(text(api.get("/v1/kv/?keys&seperator=/")), R"(["dev/"])");
  const auto all = boost::json::parse(api.get("/v1/kv/dev/shop/?recurse=").body()).as_array();
  ASSERT_EQ(all.size(), 3u);
  EXPECT_TRUE(all[0].at("Value").is_null());
}

TEST_F(ConsulKv, ReadsKeysWithExtraSlashesButDoesNotDeleteThem) {
  put("dev/shop/default/a", "1");
  EXPECT_EQ(api.send(Method::delete_, "/v1/kv/dev/shop//default/a").status, 400u);
  EXPECT_EQ(api.send(Method::delete_, "/v1/kv//dev/?recurse").status, 400u);
  EXPECT_EQ(text(api.get("/v1/kv/dev/shop//default/a?raw")), "1");
  EXPECT_EQ(text(api.get("/v1/kv//dev/shop//?keys")), R"(["dev/shop/default/a"])");
}

TEST_F(ConsulKv, SupportsCheckAndSet) {
  EXPECT_EQ(text(api.put("/v1/kv/dev/shop/default/a?cas=5", "1")), "false");
  EXPECT_EQ(text(api.put("/v1/kv/dev/shop/default/a?cas=0", "1")), "true");
  EXPECT_EQ(text(api.put("/v1/kv/dev/shop/default/a?cas=0", "2")), "false");
  const std::string seen = std::to_string(index(api.get("/v1/kv/dev/shop/default/a")));
  EXPECT_EQ(text(api.put("/v1/kv/dev/shop/default/a?cas=" + seen, "2")), "true");
  const auto remove = [&](const std::string& query) {
    return text(api.send(Method::delete_, "/v1/kv/dev/shop/default/a" + query));
  };
  EXPECT_EQ(remove("?cas=0"), "false");
  EXPECT_EQ(remove("?cas=" + seen), "false");
  EXPECT_EQ(remove("?cas=" + std::to_string(index(api.get("/v1/kv/dev/shop/default/a")))), "true");
  EXPECT_EQ(remove("?cas=" + seen), "true") << "there is none";
  EXPECT_EQ(remove(""), "true");
}

TEST_F(ConsulKv, ReportsAWriteThatFailsBecauseOfAnotherChange) {
  const auto schemas = api.node.services().schemas;
  log::Command command;
  command.mutable_put_schema()->set_pattern("*/*/*/*");
  command.mutable_put_schema()->set_content("{}");
  api.node.must_propose(std::move(command));
  api.node.services().schemas = schemas;  // this thread does not have the schema yet
  const auto rejection = api.put("/v1/kv/dev/shop/default/a", "1");
  EXPECT_EQ(rejection.status, 503u);
  EXPECT_THAT(text(rejection), HasSubstr("try again"));
}

TEST_F(ConsulKv, DoesNotAskToRetryAConflictThatWouldRecur) {
  const native::TestApi::Headers pipeline{{"X-Config-Pipeline", "repository=shop&commit=abc"}};
  const std::string key = "dev/shop/default/a.properties";
  ASSERT_EQ(api.put("/v1/kv/" + key, "a=1", pipeline).status, 200u);
  put(key, "a=2");  // a change by hand, which the pipeline would undo
  EXPECT_EQ(api.put("/v1/kv/" + key, "a=1", pipeline).status, 412u);
  EXPECT_EQ(api.put("/v1/txn", R"([{"KV":{"Verb":"set","Key":")" + key + R"(","Value":"YT0x"}}])", pipeline).status,
            412u);
}

TEST_F(ConsulKv, DeletesATreeInOneCommit) {
  for (const char* key : {"dev/shop/default/b/2", "dev/shop/default/b/1", "dev/shop/default/c"})
    put(key, "x");
  EXPECT_EQ(text(api.send(Method::delete_, "/v1/kv/dev/shop/default/b?recurse")), "true");
  EXPECT_EQ(text(api.get("/v1/kv/dev/?keys")), R"(["dev/shop/default/c"])");
  const auto& view = api.node.view();
  EXPECT_EQ(view.find("dev/shop/default/b/1")->revision, view.find("dev/shop/default/b/2")->revision);
  EXPECT_EQ(text(api.send(Method::delete_, "/v1/kv/nothing?recurse")), "true");
}

TEST_F(ConsulKv, ShowsDirectoriesThatAreNotEmpty) {
  put("dev/", "");
  put("dev/shop/new/", "");
  EXPECT_EQ(api.get("/v1/kv/dev/shop/new/").status, 404u);
  EXPECT_EQ(api.put("/v1/kv/dev/shop/new/", "x").status, 400u);
}

TEST_F(ConsulKv, ReturnsErrorsLikeConsul) {
  const auto rejection = [&](Method method, const std::string& target, unsigned status, const std::string& words) {
    const auto response = api.send(method, target, "x");
    EXPECT_EQ(response.status, status) << target;
    EXPECT_THAT(text(response), HasSubstr(words)) << target;
    EXPECT_EQ(response.header("Content-Type"), "text/plain; charset=utf-8");
  };
  rejection(Method::get, "/v1/kv/", 400, "Missing key name");
  rejection(Method::put, "/v1/kv/", 400, "Missing key name");
  rejection(Method::get, "/v1/kv/a?index=x", 400, "Invalid index");
  rejection(Method::get, "/v1/kv/a?index=1&wait=5", 400, "Invalid wait time");
  rejection(Method::get, "/v1/kv/a?stale&consistent", 400, "?consistent");
  rejection(Method::put, "/v1/kv/dev/a/b/c?acquire=x&cas=1", 400, "Conflicting flags: cas=1&acquire=x");
  rejection(Method::put, "/v1/kv/dev/a/b/c?acquire=x", 400, "not supported");
  rejection(Method::put, "/v1/kv/dev/a/b/c?flags=-1", 400, "flags");
  rejection(Method::put, "/v1/kv/dev/a/b//c", 400, "empty segment");
  rejection(Method::put, "/v1/kv/a/b", 400, "environment/application/cluster/name");
  rejection(Method::put, "/v1/kv/none/a/b/c", 400, "environment");
  rejection(Method::put, "/v1/kv/dev/a/b/c.json", 400, "c.json");
  rejection(Method::post, "/v1/kv/dev/a/b/c", 405, "method POST not allowed");
  rejection(Method::put, "/v1/session/create", 501, "Sessions");
  rejection(Method::get, "/v1/kv/a?cached&consistent", 400, "?cached");
  rejection(Method::get, "/v1/kv/a?max_stale=5", 400, "max_stale");
}

TEST_F(ConsulKv, RefusesServiceDiscovery) {
  for (const auto& response : {api.put("/v1/agent/service/register", "{}"), api.get("/v1/agent/services"),
                               api.get("/v1/health/service/pay?passing"), api.get("/v1/catalog/service/pay"),
                               api.get("/v1/query/pay/execute")}) {
    EXPECT_EQ(response.status, 501u);
    EXPECT_THAT(text(response), HasSubstr("Service discovery is not supported"));
  }
}

TEST_F(ConsulKv, RefusesNamespacesAndPartitions) {
  const std::string target = "/v1/kv/dev/shop/default/a";
  put("dev/shop/default/a?ns=default&partition=", "1");
  for (const auto& response :
       {api.get(target + "?ns=team"), api.get(target, {{"X-Consul-Namespace", "team"}}),
        api.put(target + "?partition=eu", "2"), api.send(Method::delete_, target, "", {{"X-Consul-Partition", "eu"}}),
        api.put("/v1/txn", R"([{"KV":{"Verb":"delete","Key":"dev/shop/default/a","Namespace":"team"}}])")}) {
    EXPECT_EQ(response.status, 400u);
    EXPECT_THAT(text(response), HasSubstr("Namespaces and partitions are not supported"));
  }
  EXPECT_EQ(text(api.get(target + "?raw")), "1");
}

TEST_F(ConsulKv, ReplacesAValueWithAnEmptyOneOnlyIfThatIsAllowed) {
  const std::string target = "/v1/kv/dev/shop/default/a";
  const std::string emptying = R"([{"KV":{"Verb":"set","Key":"dev/shop/default/a"}}])";
  put("dev/shop/default/a", "1");
  EXPECT_THAT(text(api.put(target, "")), HasSubstr("protocols.consul_allow_empty"));
  EXPECT_THAT(text(api.put("/v1/txn", emptying)), HasSubstr("protocols.consul_allow_empty"));
  EXPECT_EQ(api.put("/v1/txn?empty=true", emptying).status, 200u);
  EXPECT_EQ(text(api.get(target + "?raw")), "");
}

TEST_F(ConsulKv, AcceptsATokenInEachPosition) {
  put("dev/shop/default/a", "1");
  const std::string target = "/v1/kv/dev/shop/default/a";
  EXPECT_EQ(api.get(target, {{"X-Consul-Token", token}}, "").status, 200u);
  EXPECT_EQ(api.get(target + "?token=" + token, {}, "").status, 200u);
  EXPECT_EQ(api.get(target, {{"Authorization", "bearer " + token}}, "").status, 200u);
  const auto anonymous = api.get(target, {}, "");
  EXPECT_EQ(anonymous.status, 403u);
  EXPECT_THAT(text(anonymous), HasSubstr("Permission denied"));
  const auto unknown = api.get(target, {{"X-Consul-Token", "x"}}, "");
  EXPECT_EQ(unknown.status, 403u);
  EXPECT_EQ(text(unknown), "ACL not found");
}

TEST_F(ConsulKv, HidesKeysWithoutPermission) {
  put("dev/shop/default/a", "1");
  put("dev/bank/default/b", "1");
  api.node.create_user("li", {{.role = Role::viewer, .scope = {.environment = "dev", .application = "shop"}}});
  const std::string li = api.node.make_bearer_token("li");
  const auto keys = api.get("/v1/kv/dev/?keys", {}, li);
  EXPECT_EQ(text(keys), R"(["dev/shop/default/a"])");
  EXPECT_EQ(keys.header("X-Consul-Results-Filtered-By-Acls"), "true");
  EXPECT_EQ(api.get("/v1/kv/dev/bank/?recurse", {}, li).status, 404u);
  for (const char* key : {"dev/bank/default/b", "dev/bank/default/none"})
    EXPECT_EQ(api.get(std::string("/v1/kv/") + key, {}, li).status, 403u) << key;
  EXPECT_EQ(api.send(Method::put, "/v1/kv/dev/shop/default/a", "2", {}, li).status, 403u);
  EXPECT_EQ(api.send(Method::delete_, "/v1/kv/dev/?recurse", "", {}, li).status, 403u);
}

// --- blocking queries ---

TEST_F(ConsulKv, WakesOnlyTheClientsOfAChangedKey) {
  put("dev/shop/default/a", "1");
  const std::string target = "/v1/kv/dev/shop/default/a?wait=60s&index=";
  const auto seen = index(api.get("/v1/kv/dev/shop/default/a"));
  EXPECT_EQ(api.get(target + std::to_string(seen - 1)).status, 200u) << "there is something newer";
  const auto waiting = api.start_request(Method::get, target + std::to_string(seen));
  put("dev/shop/default/b", "1");
  api.node.run_until_idle();
  EXPECT_FALSE(waiting->done());
  put("dev/shop/default/a", "2");
  EXPECT_EQ(pair(waiting->wait_for_result()).at("Value"), "Mg==");

  const auto gone =
      api.start_request(Method::get, target + std::to_string(index(api.get("/v1/kv/dev/shop/default/a"))));
  EXPECT_EQ(text(api.send(Method::delete_, "/v1/kv/dev/shop/default/a")), "true");
  const auto response = gone->wait_for_result();
  EXPECT_EQ(response.status, 404u);
  const auto comes = api.start_request(Method::get, target + std::to_string(index(response)));
  put("dev/shop/default/a", "3");
  EXPECT_EQ(comes->wait_for_result().status, 200u);
}

TEST_F(ConsulKv, RecordsAWaitingClientAsTheSameInstance) {
  put("dev/shop/default/a", "1");
  const std::string target = "/v1/kv/dev/shop/default/a";
  const native::TestApi::Headers client{{"User-Agent", "consul-template"}, {"X-Config-Instance", "shop-1"}};
  const auto seen = index(api.get(target, client));
  const auto waiting = api.start_request(Method::get, target + "?index=" + std::to_string(seen), "", client);
  put("dev/shop/default/a", "2");
  EXPECT_EQ(waiting->wait_for_result().status, 200u);
  const auto instances =
      service::list_local_instances(*api.node.services().instances, "dev/shop/default/a", api.node.clock().wall_time());
  ASSERT_EQ(instances.size(), 1u);
  EXPECT_EQ(instances.front().user_agent, "consul-template");
  EXPECT_EQ(instances.front().name, "shop-1");
  EXPECT_EQ(instances.front().release_number, 2u);
}

TEST_F(ConsulKv, WakesClientsOfADirectoryForChangesInItsEnvironment) {
  put("dev/shop/default/a", "1");
  const auto seen = std::to_string(index(api.get("/v1/kv/dev/none/?recurse")));
  const auto waiting = api.start_request(Method::get, "/v1/kv/dev/none/?recurse&index=" + seen);
  put("prod/shop/default/a", "1");
  api.node.run_until_idle();
  EXPECT_FALSE(waiting->done());
  put("dev/shop/default/a", "2");
  const auto response = waiting->wait_for_result();
  EXPECT_EQ(response.status, 404u);
  EXPECT_GT(index(response), std::stoull(seen));
}

TEST_F(ConsulKv, WaitsForTheDirectoryItselfWhenAnAnsweredQueryIsRepeated) {
  put("dev/shop/default/a", "1");
  const auto modified = std::to_string(index(api.get("/v1/kv/dev/shop/default/a")));
  const std::string target = "/v1/kv/dev/shop/?recurse&index=" + modified;
  put("dev/bank/default/a", "1");
  const std::string login = "Bearer " + token;  // the same in each request of the client
  EXPECT_EQ(api.get(target, {}, login).status, 200u);
  const auto waiting = api.start_request(Method::get, target, {}, {}, login);
  put("dev/bank/default/a", "2");
  api.node.run_until_idle();
  EXPECT_FALSE(waiting->done());
  EXPECT_EQ(api.get(target, {{"X-Config-Instance", "shop-2"}}, login).status, 200u)
      << "another client asks for the first time";
  put("dev/shop/default/a", "2");
  EXPECT_EQ(pair(waiting->wait_for_result()).at("Value"), "Mg==");
  EXPECT_EQ(api.get(target, {}, login).status, 200u) << "the client may have lost the response";
}

TEST_F(ConsulKv, AnswersRepeatedQueriesForAMissingDirectoryAtOnce) {
  const auto seen = std::to_string(index(api.get("/v1/kv/dev/none/?recurse")));
  put("dev/shop/default/a", "1");
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(api.get("/v1/kv/dev/none/?recurse&index=" + seen).status, 404u);
}

TEST_F(ConsulKv, ReturnsTheIndexOfTheClientAtTheEndOfADirectoryWait) {
  put("dev/shop/default/a", "1");
  const auto seen = index(api.get("/v1/kv/dev/shop/?recurse"));
  put("prod/shop/default/a", "1");
  const auto waiting =
      api.start_request(Method::get, "/v1/kv/dev/shop/?recurse&wait=1ms&index=" + std::to_string(seen));
  api.node.clock().advance(std::chrono::seconds(1));
  EXPECT_EQ(index(waiting->wait_for_result()), seen) << "else clients would take it for a change";
}

TEST_F(ConsulKv, ReturnsTheSameValueAfterATimeout) {
  put("dev/shop/default/a", "1");
  const auto seen = index(api.get("/v1/kv/dev/shop/default/a"));
  for (const auto after : {seen, seen + 1000}) {
    const auto waiting =
        api.start_request(Method::get, "/v1/kv/dev/shop/default/a?wait=1ms&index=" + std::to_string(after));
    api.node.clock().advance(std::chrono::seconds(1));
    const auto response = waiting->wait_for_result();
    EXPECT_EQ(response.status, 200u);
    EXPECT_EQ(index(response), seen);
  }
}

// --- transactions ---

TEST_F(ConsulKv, AppliesATransactionCompletelyOrNotAtAll) {
  put("dev/shop/default/a", "1");
  const auto done = api.put("/v1/txn", R"([{"KV":{"Verb":"set","Key":"dev/shop/default/b","Value":"Mg==","Flags":3}},
                                           {"KV":{"Verb":"get","Key":"dev/shop/default/b"}},
                                           {"KV":{"Verb":"delete","Key":"dev/shop/default/a"}}])");
  ASSERT_EQ(done.status, 200u) << text(done);
  const auto results = native::json_body(done).at("Results").as_array();
  ASSERT_EQ(results.size(), 2u);
  EXPECT_TRUE(results[0].at("KV").at("Value").is_null());
  EXPECT_EQ(results[1].at("KV").at("Value"), "Mg==");
  const auto revision = api.node.view().find("dev/shop/default/b")->revision;
  EXPECT_EQ(results[1].at("KV").at("ModifyIndex").to_number<std::uint64_t>(), revision);
  EXPECT_EQ(api.node.view().find("dev/shop/default/a")->revision, revision);

  const auto rejection = api.put("/v1/txn", R"([{"KV":{"Verb":"set","Key":"dev/shop/default/c","Value":"Mg=="}},
                                              {"KV":{"Verb":"cas","Key":"dev/shop/default/b","Index":1}}])");
  EXPECT_EQ(rejection.status, 409u);
  EXPECT_EQ(text(rejection), R"({"Results":null,"Errors":[{"OpIndex":1,"What":"failed to set key )"
                             R"(\"dev/shop/default/b\", index is stale"}]})");
  EXPECT_EQ(api.get("/v1/kv/dev/shop/default/c").status, 404u);
  EXPECT_EQ(api.put("/v1/txn", "{").status, 400u);
}

TEST_F(ConsulKv, ReadsTreesWithThePreviousOperationsAndWithoutOtherApplications) {
  for (const char* key : {"dev/bank/default/a", "dev/shop/default/a", "dev/shop/default/c", "dev/shop/default/d",
                          "dev/shops/default/a", "prod/shop/default/a"})
    put(key, "1");
  api.node.create_user("li", {{.role = Role::publisher, .scope = {.application = "shop"}}});
  const auto done =
      api.send(Method::put, "/v1/txn", R"([{"KV":{"Verb":"set","Key":"dev/shop/default/b","Value":"Mg=="}},
                                                         {"KV":{"Verb":"delete","Key":"dev/shop/default/d"}},
                                                         {"KV":{"Verb":"get-tree","Key":""}}])",
               {}, api.node.make_bearer_token("li"));
  ASSERT_EQ(done.status, 200u) << text(done);
  const auto results = native::json_body(done).at("Results").as_array();
  std::vector<std::string> keys;
  for (const auto& result : results)
    keys.emplace_back(std::string_view(result.at("KV").at("Key").as_string()));
  EXPECT_THAT(keys, testing::ElementsAre("dev/shop/default/b", "dev/shop/default/a", "dev/shop/default/b",
                                         "dev/shop/default/c", "prod/shop/default/a"));
  EXPECT_EQ(results.at(1).at("KV").at("Value"), "MQ==");
  EXPECT_TRUE(api.node.audit_records({.outcome = "permission_denied"}).empty()) << "omitting a config is no refusal";
}

TEST_F(ConsulKv, ParsesOperationsLikeGo) {
  EXPECT_EQ(api.put("/v1/txn", R"([{"kv":{"verb":"set","KEY":"dev/shop/default/a","value":"aGVs\nbG8=\n"}}])").status,
            200u);
  EXPECT_EQ(text(api.get("/v1/kv/dev/shop/default/a?raw")), "hello");
}

TEST_F(ConsulKv, TreatsImpossibleKeysAsMissingInATransaction) {
  const auto done = api.put("/v1/txn", R"([{"KV":{"Verb":"check-not-exists","Key":"dev/lock"}},
                                           {"KV":{"Verb":"delete","Key":"dev/shop/"}},
                                           {"KV":{"Verb":"get-or-empty","Key":"dev/shop/default/a"}},
                                           {"KV":{"Verb":"set","Key":"dev/shop/default/a","Value":"MQ=="}}])");
  ASSERT_EQ(done.status, 200u) << text(done);
  EXPECT_EQ(native::json_body(done).at("Results").at(0).at("KV").at("ModifyIndex").to_number<int>(), 0)
      << "it was missing then";
}

TEST_F(ConsulKv, AuditsOneRefusalOfATransaction) {
  const std::string body = R"([{"KV":{"Verb":"get","Key":"dev/bank/default/a"}},
                               {"KV":{"Verb":"delete-tree","Key":"dev/shop"}}])";
  EXPECT_EQ(api.send(Method::put, "/v1/txn", body, {}, "").status, 403u);
  api.node.create_user("li", {{.role = Role::publisher, .scope = {.application = "shop"}}});
  const auto rejection = api.send(Method::put, "/v1/txn", body, {}, api.node.make_bearer_token("li"));
  EXPECT_EQ(rejection.status, 409u);
  EXPECT_EQ(native::json_body(rejection).at("Errors").as_array().size(), 2u) << "dev/shop also matches dev/shops";
  EXPECT_EQ(api.node.audit_records({.actor = "li", .outcome = "permission_denied"}).size(), 1u);
}

TEST_F(ConsulKv, LimitsTheKeysInTheTreesOfATransaction) {
  const auto transact = [&](int count, const std::string& verb, bool numbered) {
    boost::json::array operations;
    for (int i = 0; i < count; ++i) {
      boost::json::object kv, operation;
      kv["Verb"] = verb;
      kv["Key"] = "dev/shop/default/" + (numbered ? std::to_string(i) : std::string());
      kv["Value"] = "MQ==";
      operation["KV"] = std::move(kv);
      operations.emplace_back(std::move(operation));
    }
    return api.put("/v1/txn", boost::json::serialize(operations));
  };
  ASSERT_EQ(transact(100, "set", true).status, 200u);
  const auto large = transact(100, "get-tree", false);
  ASSERT_EQ(large.status, 200u);
  EXPECT_EQ(native::json_body(large).at("Results").as_array().size(), 10'000u);
  const auto rejection = transact(101, "get-tree", false);
  EXPECT_EQ(rejection.status, 409u);
  EXPECT_THAT(text(rejection), HasSubstr("use several transactions"));
}

TEST_F(ConsulKv, AnswersTheFirstRequestsOfClients) {
  EXPECT_EQ(text(api.get("/v1/status/leader")), R"("127.0.0.1:8300")");
  EXPECT_EQ(text(api.get("/v1/catalog/datacenters")), R"(["dc1"])");
  EXPECT_EQ(native::json_body(api.get("/v1/agent/self")).at("Config").at("Datacenter"), "dc1");
  EXPECT_EQ(native::json_body(api.get("/v1/agent/self")).at("Config").at("Version"), "1.1.0");
}

}  // namespace
}  // namespace cc::api::consul
