#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/api/native/test_api.h"

namespace cc::api::native {
namespace {

using testing::HasSubstr;

constexpr auto kConfigs = "/v1/configs";

Revision commit_revision(const http::Response& response) {
  return json_body(response).at("revision").to_number<Revision>();
}

std::string read_content(TestApi& api, const std::string& key) {
  const auto response = api.get("/v1/configs/" + key);
  return response.status == 200 ? std::string(response.body()) : std::to_string(response.status);
}

TEST(Transaction, PublishesAndDeletesInOneCommit) {
  TestApi api;
  api.put("/v1/configs/dev/shop/default/old.txt", "x");
  const auto response = api.post("/v1/configs?comment=move", R"({"configs": [
    {"address": "dev/shop/default/a.yaml", "content": "a: 1\n"},
    {"address": "dev/pay/default/b", "content": "{}", "format": "json"},
    {"address": "dev/shop/default/old.txt", "delete": true}]})");
  ASSERT_EQ(response.status, 200u) << response.body();
  const auto published = json_body(response).at("published").as_array();
  ASSERT_EQ(published.size(), 3u);
  for (const auto& config : published)
    EXPECT_EQ(config.at("revision").to_number<Revision>(), commit_revision(response));
  EXPECT_EQ(read_content(api, "dev/shop/default/a.yaml"), "a: 1\n");
  EXPECT_EQ(api.get("/v1/configs/dev/pay/default/b").header("X-Config-Format"), "json");
  EXPECT_EQ(read_content(api, "dev/shop/default/old.txt"), "404");
  const auto history = api.get("/v1/releases/dev/shop/default/a.yaml");
  EXPECT_EQ(json_body(history).at("items").at(0).at("comment").as_string(), "move");
}

TEST(Transaction, ChangesNothingIfOneChangeIsInvalid) {
  TestApi api;
  const Revision first = commit_revision(api.put("/v1/configs/dev/shop/default/a.yaml", "a: 1\n"));
  api.put("/v1/configs/dev/shop/default/a.yaml", "a: 2\n");
  const auto others = [&](const std::string& last) {
    return R"({"configs": [{"address": "dev/shop/default/new.txt", "content": "x"}, )" + last + "]}";
  };
  struct Case {
    std::string last;
    unsigned status;
    std::string message;
  };
  const Case cases[] = {
      {R"({"address": "dev/shop/default/a.yaml", "content": "a: 3\n", "if_match": )" + std::to_string(first) + "}", 412,
       "dev/shop/default/a.yaml"},
      {R"({"address": "dev/shop/default/a.yaml", "content": "a: 3\n", "if_match": 0})", 412, "dev/shop/default/a.yaml"},
      {R"({"address": "dev/shop/default/a.yaml", "content": "a: [\n"})", 400, "a.yaml"},
      {R"({"address": "dev/shop/default/a.yaml", "content": ""})", 400, "empty"},
      {R"({"address": "dev/shop/default/new.txt", "content": "y"})", 400,
       "configs[1]: dev/shop/default/new.txt appears twice"},
      {R"({"address": "dev/shop/default/a.yaml"})", 400, R"("reason":"write_of_no_single_kind")"},
      {R"({"address": "dev/shop/default/a.yaml", "content": "a: 3\n", "if_match": "x"})", 400,
       R"("reason":"write_if_match_invalid")"},
      {R"({"address": "dev/shop/default/a.yaml", "content": "a: 3\n", "comment": "x"})", 400,
       "unknown member \\\"comment\\\""},
      {R"({"address": "nowhere/shop/default/a.yaml", "content": "a: 3\n"})", 404, "nowhere"},
  };
  for (const Case& test_case : cases) {
    const auto response = api.post(kConfigs, others(test_case.last));
    EXPECT_EQ(response.status, test_case.status) << response.body();
    EXPECT_THAT(std::string(response.body()), HasSubstr(test_case.message));
    EXPECT_EQ(read_content(api, "dev/shop/default/new.txt"), "404") << test_case.last;
  }
  EXPECT_EQ(read_content(api, "dev/shop/default/a.yaml"), "a: 2\n");
}

class SeveralDrafts : public testing::Test {
 protected:
  // An item that publishes the current draft.
  std::string save(const std::string& name, const std::string& content, const std::string& more = "") {
    const auto saved = api.put("/v1/drafts/dev/shop/default/" + name, content);
    EXPECT_EQ(saved.status, 200u) << saved.body();
    return R"({"address": "dev/shop/default/)" + name + R"(", "draft_revision": )" +
           std::to_string(commit_revision(saved)) + more + "}";
  }
  http::Response publish(const std::vector<std::string>& items) {
    return api.post(kConfigs, R"({"configs": [)" + fmt::format("{}", fmt::join(items, ", ")) + "]}");
  }
  std::string content(const std::string& name) { return read_content(api, "dev/shop/default/" + name); }

  TestApi api;
};

TEST_F(SeveralDrafts, ArePublishedInOneCommit) {
  api.put("/v1/configs/dev/shop/default/a.yaml", "a: 1\n");
  const auto response = publish({save("a.yaml", "a: 2\n"), save("b.json", "{}"),
                                 R"({"address": "dev/shop/default/c", "content": "beside them"})"});
  ASSERT_EQ(response.status, 200u) << response.body();
  for (const auto& config : json_body(response).at("published").as_array())
    EXPECT_EQ(config.at("revision").to_number<Revision>(), commit_revision(response));
  EXPECT_EQ(content("a.yaml"), "a: 2\n");
  EXPECT_EQ(content("b.json"), "{}");
  EXPECT_EQ(content("c"), "beside them");
  EXPECT_EQ(json_body(api.get("/v1/drafts")).at("items").as_array().size(), 0u);
}

TEST_F(SeveralDrafts, AreAllKeptIfOneHasChangedOrIsInvalid) {
  const std::string seen = save("a.yaml", "a: 1\n"), other = save("b.yaml", "b: 1\n");
  save("a.yaml", "a: 2\n");
  const auto late = publish({other, seen});
  EXPECT_EQ(late.status, 412u) << late.body();
  EXPECT_THAT(std::string(late.body()), HasSubstr("dev/shop/default/a.yaml"));
  const auto parse_error = publish({other, save("a.yaml", "a: [")});
  EXPECT_EQ(parse_error.status, 400u);
  EXPECT_THAT(error_message(parse_error), HasReason("syntax_error", {{"context", "dev/shop/default/a.yaml"}}));
  EXPECT_EQ(content("b.yaml"), "404");
  EXPECT_EQ(json_body(api.get("/v1/drafts")).at("items").as_array().size(), 2u);
}

TEST_F(SeveralDrafts, DoNotReplaceANewerRelease) {
  const std::string draft = save("a.yaml", "a: 1\n");
  const Revision newer = commit_revision(api.put("/v1/configs/dev/shop/default/a.yaml?comment=urgent", "a: 9\n"));
  const auto rejection = publish({draft});
  EXPECT_EQ(rejection.status, 412u);
  EXPECT_EQ(json_body(rejection).at("error").at("details").at("comment").as_string(), "urgent");
  const std::string seen = draft.substr(0, draft.size() - 1) + R"(, "if_match": )" + std::to_string(newer) + "}";
  EXPECT_EQ(publish({seen}).status, 412u) << "a client may have fetched the revision without showing the content";
  EXPECT_EQ(content("a.yaml"), "a: 9\n");
}

TEST_F(SeveralDrafts, KeepTheirOwnContentAndFormat) {
  const std::string draft = save("a.yaml", "a: 1\n").substr(1);
  EXPECT_EQ(publish({R"({"content": "x", )" + draft}).status, 400u);
  EXPECT_EQ(publish({R"({"format": "text", )" + draft}).status, 400u);
  EXPECT_EQ(publish({R"({"address": "dev/shop/default/none", "draft_revision": 1})"}).status, 404u);
}

TEST(Transaction, NeedsPermissionForEachConfig) {
  TestApi api;
  EXPECT_EQ(api.send(http::Method::post, kConfigs,
                     R"({"configs": [{"address": "dev/shop/default/a.yaml", "content": "a: 1\n"}]})", {}, "")
                .status,
            401u);
  for (const auto* body : {"{}", R"({"configs": []})", R"({"configs": [1]})", "[]"})
    EXPECT_EQ(api.post(kConfigs, body).status, 400u) << body;
}

}  // namespace
}  // namespace cc::api::native
