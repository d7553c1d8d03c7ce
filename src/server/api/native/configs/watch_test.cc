#include <algorithm>
#include <set>

#include <boost/asio/redirect_error.hpp>
#include <gmock/gmock.h>

#include "server/api/native/test_api.h"

namespace cc::api::native {
namespace {

using http::Method;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

const std::string kWatched = "/v1/configs/dev/shop/default/a";

std::string revision_in(const http::Response& response) {
  return std::to_string(json_body(response).at("revision").to_number<Revision>());
}

// Collects the events of a stream. While it is set to slow, it accepts no more data.
class Reader final : public http::StreamWriter {
 public:
  explicit Reader(asio::io_context& io) : resumed(io, asio::steady_timer::time_point::max()) {}
  Task<Result<>> write(std::string chunk) override {
    chunks.push_back(std::move(chunk));
    while (slow && !gone) {
      boost::system::error_code ignored;
      co_await resumed.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    }
    if (gone) co_return fail(Code::unavailable, "the client is gone");
    co_return Result<>{};
  }
  std::vector<std::string> chunks;
  bool slow = false, gone = false;
  asio::steady_timer resumed;
};

class Watch : public testing::Test {
 protected:
  std::string publish(const std::string& name, const std::string& content = "x") {
    const auto response = api.put("/v1/configs/dev/shop/default/" + name, content);
    EXPECT_LT(response.status, 300u) << response.body();
    return revision_in(response);
  }
  auto listen(const http::Response& response, Reader& reader) {
    return api.node.start([](const http::Response& from, Reader& to) -> Task<bool> {
      co_await from.body_producer()(to);
      co_return true;
    }(response, reader));
  }

  TestApi api;
};

TEST_F(Watch, AnswersAPollAfterTheNextPublish) {
  const auto first = publish("a", "1");
  auto poll = api.start_request(Method::get, kWatched + "?after=" + first + "&wait=30s");
  EXPECT_FALSE(poll->done());
  const auto second = publish("a", "2");
  const auto response = poll->wait_for_result();
  EXPECT_EQ(response.status, 200u);
  EXPECT_EQ(response.body(), "2");
  EXPECT_EQ(response.header("X-Config-Revision"), second);
}

TEST_F(Watch, AnswersAPollAfterADeletion) {
  const auto first = publish("a");
  auto poll = api.start_request(Method::get, kWatched + "?after=" + first + "&wait=30s");
  const auto deleted = revision_in(api.send(Method::delete_, kWatched));
  const auto response = poll->wait_for_result();
  EXPECT_EQ(response.status, 404u);
  EXPECT_EQ(response.header("X-Config-Deleted"), "true");
  EXPECT_EQ(response.header("X-Config-Revision"), deleted);
  EXPECT_EQ(api.get(kWatched + "?after=" + deleted).status, 304u);
}

TEST_F(Watch, Returns304WithTheLatestRevisionAfterATimeout) {
  const auto watched = publish("a");
  const auto other = publish("b");
  const auto response = api.get(kWatched + "?after=" + watched);
  EXPECT_EQ(response.status, 304u);
  EXPECT_EQ(response.header("X-Config-Revision"), other);
  EXPECT_EQ(api.get(kWatched + "?after=0").body(), "x");
}

TEST_F(Watch, ReportsThatAConfigNeverExisted) {
  const auto missing = api.get(kWatched + "?after=0");
  EXPECT_EQ(missing.status, 304u);
  EXPECT_EQ(missing.header("X-Config-Missing"), "true");
  publish("a");
  const auto deleted = revision_in(api.send(Method::delete_, kWatched));
  const auto response = api.get(kWatched + "?after=" + deleted);
  EXPECT_EQ(response.header("X-Config-Deleted"), "true");
  EXPECT_EQ(response.header("X-Config-Missing"), "");
}

TEST_F(Watch, ReturnsTheChangesOfSeveralConfigsOldestFirst) {
  const auto a = publish("a"), b = publish("b");
  publish("c");
  const auto response = json_body(api.post("/v1/watch", R"({"items":[{"address":"dev/shop/default/b","revision":0},
      {"address":"dev/shop/default/a"},{"address":"dev/shop/default/none","revision":7}]})"));
  const auto& changes = response.at("changes").as_array();
  ASSERT_EQ(changes.size(), 2u);
  EXPECT_EQ(boost::json::serialize(changes[0]),
            boost::json::serialize(boost::json::object{{"address", "dev/shop/default/a"},
                                                       {"revision", std::stoull(a)},
                                                       {"release", 1},
                                                       {"format", "text"},
                                                       {"secret", false},
                                                       {"md5", md5_hex("x")},
                                                       {"sha256", sha256_hex("x")},
                                                       {"size", 1},
                                                       {"deleted", false}}));
  EXPECT_EQ(changes[1].as_object().at("revision").to_number<Revision>(), std::stoull(b));
  EXPECT_EQ(response.at("revision").to_number<Revision>(), api.node.view().revision());
}

TEST_F(Watch, WaitsForTheFirstChangeOfSeveralConfigs) {
  const auto at = publish("a");
  auto watch = api.start_request(Method::post, "/v1/watch",
                                 R"({"wait":"30s","items":[{"prefix":"dev/shop/","revision":)" + at + "}]}");
  EXPECT_FALSE(watch->done());
  publish("new");
  const auto response = json_body(watch->wait_for_result());
  ASSERT_EQ(response.at("changes").as_array().size(), 1u);
  EXPECT_EQ(response.at("changes").as_array()[0].as_object().at("address").as_string(), "dev/shop/default/new");
}

TEST_F(Watch, RejectsInvalidRequests) {
  for (const char* body :
       {"", "[]", "{}", R"({"items":[]})", R"({"items":"all"})", R"({"items":[{}]})", R"({"items":[{"address":1}]})",
        R"({"items":[{"address":"no-key"}]})", R"({"items":[{"address":"dev/a/b/c","prefix":"dev/"}]})",
        R"({"items":[{"address":"dev/a/b/c","revision":"1"}]})", R"({"items":[{"address":"dev/a/b/c","revision":-1}]})",
        R"({"items":[{"address":"dev/a/b/c","revision":1.5}]})", R"({"items":[{"address":"dev/a/b/c","revison":1}]})",
        R"({"items":[{"address":"dev/a/b/c"}],"wait":"6m"})", R"({"items":[{"address":"dev/a/b/c"}],"later":1})"}) {
    const auto response = api.post("/v1/watch", body);
    EXPECT_EQ(response.status, 400u) << body;
    EXPECT_EQ(error_code(response), "invalid_argument") << body;
  }
}

TEST_F(Watch, StreamsEachChange) {
  const auto first = publish("a");
  const auto response = api.get(kWatched, {{"Accept", "text/event-stream"}});
  EXPECT_EQ(response.status, 200u);
  EXPECT_EQ(response.header("Content-Type"), "text/event-stream");
  ASSERT_TRUE(response.body_producer());
  Reader reader(api.node.services().io);
  auto stream = listen(response, reader);
  ASSERT_EQ(reader.chunks.size(), 1u);
  EXPECT_THAT(reader.chunks[0],
              StartsWith("id: " + first + "\nevent: published\ndata: {\"address\":\"dev/shop/default/a\""));
  EXPECT_THAT(reader.chunks[0], testing::EndsWith("}\n\n"));
  publish("b");
  const auto deleted = revision_in(api.send(Method::delete_, kWatched));
  api.node.run_until([&] { return reader.chunks.size() == 2; });
  EXPECT_THAT(reader.chunks[1], StartsWith("id: " + deleted + "\nevent: deleted\n"));
  EXPECT_FALSE(stream->done());
}

TEST_F(Watch, ContinuesAStreamAfterTheLastEvent) {
  publish("a", "1");
  const auto seen = publish("a", "2");
  const auto response = api.get(kWatched, {{"Accept", "text/event-stream"}, {"Last-Event-ID", seen}});
  Reader reader(api.node.services().io);
  auto stream = listen(response, reader);
  EXPECT_TRUE(reader.chunks.empty());
  const auto third = publish("a", "3");
  api.node.run_until([&] { return !reader.chunks.empty(); });
  EXPECT_THAT(reader.chunks[0], StartsWith("id: " + third + "\n"));
}

TEST_F(Watch, SendsOnlyTheLatestReleaseToASlowClient) {
  const auto response = api.post("/v1/watch", R"({"items":[{"prefix":"dev/"}]})", {{"Accept", "text/event-stream"}});
  Reader reader(api.node.services().io);
  reader.slow = true;
  auto stream = listen(response, reader);
  publish("first");
  api.node.run_until([&] { return reader.chunks.size() == 1; });
  std::string a, b;
  for (int i = 0; i < 10; ++i) {
    a = publish("a", std::to_string(i));
    b = publish("b", std::to_string(i));
  }
  EXPECT_EQ(reader.chunks.size(), 1u);
  reader.slow = false;
  reader.resumed.cancel();
  api.node.run_until([&] { return reader.chunks.size() == 2; });
  api.node.run_until_idle();
  ASSERT_EQ(reader.chunks.size(), 2u);
  EXPECT_THAT(reader.chunks[1], StartsWith("id: " + a + "\n"));
  EXPECT_THAT(reader.chunks[1], HasSubstr("\n\nid: " + b + "\n"));
  EXPECT_EQ(std::ranges::count(reader.chunks[1], '\n'), 8);
}

TEST_F(Watch, LetsOtherRequestsRunDuringALongStream) {
  std::vector<ConfigChangeEvent> events;
  const Revision before = api.node.view().revision();
  for (int i = 1; i <= 2'000; ++i) {
    auto release = std::make_shared<Release>();
    release->address = {.environment = "dev", .application = "shop", .cluster = "default", .name = std::to_string(i)};
    release->address_text = release->address.to_string();
    release->revision = before + i;
    events.push_back({.revision = release->revision, .release = std::move(release)});
  }
  api.node.view().update(view::pack_releases(events), before + 2'000);
  const auto response = api.post("/v1/watch", R"({"items":[{"prefix":"dev/"}]})", {{"Accept", "text/event-stream"}});
  Reader reader(api.node.services().io);
  std::set<std::size_t> seen;  // number of chunks at each turn of another task
  int turns = 0;
  std::function<void()> turn = [&] {
    seen.insert(reader.chunks.size());
    if (++turns < 100) asio::post(api.node.services().io, turn);
  };
  turn();
  auto stream = listen(response, reader);
  EXPECT_EQ(reader.chunks.size(), 8u);
  EXPECT_EQ(seen.size(), 9u);
}

TEST_F(Watch, SendsAnIdOnlyWithTheLastChangeOfARevision) {
  log::Command command;
  for (const char* name : {"a", "b"}) {
    auto& config = *command.mutable_publish_configs()->add_configs();
    config.mutable_address()->set_environment("dev");
    config.mutable_address()->set_application("shop");
    config.mutable_address()->set_cluster("default");
    config.mutable_address()->set_name(name);
    config.set_format("text");
  }
  const auto revision = api.node.must_propose(std::move(command)).revision();
  const auto response = api.post("/v1/watch", R"({"items":[{"prefix":"dev/"}]})", {{"Accept", "text/event-stream"}});
  Reader reader(api.node.services().io);
  auto stream = listen(response, reader);
  ASSERT_EQ(reader.chunks.size(), 1u);
  EXPECT_THAT(reader.chunks[0], StartsWith("event: published\n"));
  EXPECT_THAT(reader.chunks[0], HasSubstr("\n\nid: " + std::to_string(revision) + "\n"));
}

TEST_F(Watch, EndsAStreamWithItsClientOrToken) {
  publish("a");
  const auto response = api.get(kWatched, {{"Accept", "text/event-stream"}});
  Reader gone(api.node.services().io);
  gone.gone = true;
  EXPECT_TRUE(listen(response, gone)->wait_for_result());

  const std::string token = api.node.make_bearer_token("admin");
  const auto other = api.get(kWatched, {{"Accept", "text/event-stream"}}, token);
  Reader reader(api.node.services().io);
  auto stream = listen(other, reader);
  EXPECT_FALSE(stream->done());
  log::Command command;
  command.mutable_revoke_token()->set_token_id(api.node.last_token_id());
  command.mutable_revoke_token()->set_user("admin");
  command.mutable_revoke_token()->set_expires_ms(
      (api.node.clock().wall_time() + std::chrono::hours(1)).time_since_epoch().count());
  api.node.must_propose(std::move(command));
  EXPECT_TRUE(stream->wait_for_result());
}

TEST_F(Watch, FreesTheRequestBodyWhileWaiting) {
  for (const TestApi::Headers& headers : {TestApi::Headers{}, {{"Accept", "text/event-stream"}}}) {
    http::ResourceUsage usage;
    http::Request request;
    request.method = Method::post;
    request.target = "/v1/watch";
    request.add_header("Authorization", api.node.make_bearer_token("admin"));
    for (const auto& [name, value] : headers)
      request.add_header(name, value);
    request.body = R"({"wait":"30s","items":[{"prefix":"dev/none/"}]})";
    ASSERT_TRUE(request.body_reservation.try_grow_to(usage.request_memory, request.body.size(),
                                                     usage.request_memory.max_bytes));
    auto response = api.start_request(request);
    EXPECT_EQ(response->done(), !headers.empty()) << "a stream's head is sent at once";
    EXPECT_EQ(request.body, "");
    EXPECT_EQ(usage.request_memory.used_bytes, 0u);
    EXPECT_TRUE(request.is_long_polling());
    if (!response->done()) response->cancel();
    api.node.run_until([&] { return response->done(); });
  }
}

TEST_F(Watch, RejectsAStreamBeforeItsStart) {
  EXPECT_EQ(api.get(kWatched, {{"Accept", "text/event-stream"}}, "").status, 401u);
  EXPECT_EQ(api.get(kWatched + "?after=x", {{"Accept", "text/event-stream"}}).status, 400u);
}

}  // namespace
}  // namespace cc::api::native
