#include <algorithm>

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "base/zip.h"
#include "server/api/native/test_api.h"

namespace cc::api::native {
namespace {

using http::Method;
using testing::HasSubstr;

constexpr auto kConfig = "/v1/configs/dev/shop/default/application.yaml";
constexpr auto kDraft = "/v1/drafts/dev/shop/default/application.yaml";
constexpr auto kReleases = "/v1/releases/dev/shop/default/application.yaml";

std::string response_revision(const http::Response& response) {
  return std::to_string(json_body(response).at("revision").to_number<Revision>());
}

TEST(Configs, ReturnsPublishedVersionsWithHeaders) {
  TestApi api;
  const auto published = api.put(kConfig, "a: 1\n");
  ASSERT_EQ(published.status, 201u) << published.body();
  EXPECT_EQ(json_body(published).size(), 6u);
  EXPECT_EQ(json_body(published).at("change").as_int64(), 1);
  EXPECT_EQ(json_body(published).at("address").as_string(), "dev/shop/default/application.yaml");
  EXPECT_EQ(json_body(published).at("release").as_int64(), 1);
  EXPECT_EQ(api.put(kConfig, "a: 2\n").status, 200u);

  const auto read = api.get(kConfig);
  EXPECT_EQ(read.status, 200u);
  EXPECT_EQ(read.body(), "a: 2\n");
  EXPECT_EQ(read.header("Content-Type"), media_type(ConfigFormat::yaml));
  EXPECT_EQ(read.header("X-Config-Release"), "2");
  EXPECT_EQ(read.header("X-Config-Format"), "yaml");
  EXPECT_EQ(read.header("X-Config-Md5"), md5_hex("a: 2\n"));
  EXPECT_EQ(read.header("ETag"), "\"" + std::string(read.header("X-Config-Revision")) + "\"");
}

TEST(Configs, GetTheFormatEnvFromTheirName) {
  TestApi api;
  ASSERT_EQ(api.put("/v1/configs/dev/shop/default/a.env", "A=1\n").status, 201u);
  EXPECT_EQ(api.get("/v1/configs/dev/shop/default/a.env").header("X-Config-Format"), "env");
}

TEST(Configs, MarksSecretConfigsInAllResponses) {
  TestApi api;
  ASSERT_EQ(api.put(kConfig, "a: 1\n").status, 201u);
  EXPECT_EQ(api.get(kConfig).header("X-Config-Secret"), "");
  ASSERT_EQ(api.put(std::string(kConfig) + "?secret=true", "a: 2\n").status, 200u);
  EXPECT_EQ(api.get(kConfig).header("X-Config-Secret"), "true");
  const auto secret = [&](const std::string& target) {
    return json_body(api.get(target)).at("items").at(0).at("secret").as_bool();
  };
  EXPECT_TRUE(secret("/v1/configs?environment=dev"));
  EXPECT_TRUE(secret("/v1/releases/dev/shop/default/application.yaml"));
  EXPECT_TRUE(json_body(api.get("/v1/releases/dev/shop/default/application.yaml?release=2")).at("secret").as_bool());
  EXPECT_TRUE(json_body(api.get("/v1/releases/dev/shop/default/application.yaml?release=1")).at("secret").as_bool())
      << "also what was published before";
  ASSERT_EQ(api.put("/v1/drafts/dev/shop/default/application.yaml", "a: 3\n").status, 200u);
  ASSERT_EQ(api.put(std::string(kConfig) + "?from=draft&secret=false", "").status, 200u);
  EXPECT_EQ(api.get(kConfig).header("X-Config-Secret"), "");
  const auto invalid = api.put(std::string(kConfig) + "?secret=1", "a: 2\n");
  EXPECT_EQ(invalid.status, 400u);
  EXPECT_THAT(std::string(invalid.body()), HasSubstr(R"("reason":"parameter_is_no_flag")"));
}

TEST(Configs, SendsLargeContentWithoutCopying) {
  TestApi api;
  api.put(kConfig, "a: " + std::string(10'000, '1') + "\n");
  const auto read = api.get(kConfig);
  EXPECT_EQ(read.body().data(),
            api.node.view().find("dev/shop/default/application.yaml")->content.unchecked_bytes().data());
}

TEST(Configs, Returns304ForTheLatestRevision) {
  TestApi api;
  const std::string etag = '"' + response_revision(api.put(kConfig, "a: 1\n")) + '"';
  for (const std::string& match : {etag, "W/" + etag, "\"0\", " + etag, std::string("*")}) {
    const auto response = api.get(kConfig, {{"If-None-Match", match}});
    EXPECT_EQ(response.status, 304u) << match;
    EXPECT_EQ(response.header("ETag"), etag);
    EXPECT_EQ(response.body(), "");
  }
  EXPECT_EQ(api.get(kConfig, {{"If-None-Match", "\"0\""}}).status, 200u);
}

TEST(Configs, SendsASecretAgainOnceTheClientMaySeeIt) {
  TestApi api;
  const Grant viewer{.role = Role::viewer, .scope = {}}, admin{.role = Role::admin, .scope = {}};
  api.node.create_user("ann", {viewer});
  const std::string revision = response_revision(api.put(std::string(kConfig) + "?secret=true", "a: 1\n"));
  const auto read = [&](const TestApi::Headers& headers) {
    return api.get(kConfig, headers, api.node.make_bearer_token("ann"));
  };
  const std::string masked(read({}).header("ETag"));
  EXPECT_EQ(read({}).header("X-Config-Revision"), revision);
  EXPECT_EQ(read({{"If-None-Match", masked}}).status, 304u);
  api.node.change_grant("ann", admin);
  EXPECT_EQ(read({{"If-None-Match", masked}}).body(), "a: 1\n");
  api.node.change_grant("ann", admin, true);
  EXPECT_EQ(read({{"If-None-Match", '"' + revision + '"'}}).body(), "***");
  EXPECT_EQ(api.put(kConfig, "a: 2\n", {{"If-Match", masked}}).status, 200u) << "it guards a change all the same";
}

TEST(Configs, ReturnsTheRevisionOfADeletion) {
  TestApi api;
  EXPECT_EQ(api.get(kConfig).header("X-Config-Deleted"), "");
  api.put(kConfig, "a: 1\n");
  const auto deleted = api.send(Method::delete_, std::string(kConfig) + "?comment=away");
  ASSERT_EQ(deleted.status, 200u) << deleted.body();
  EXPECT_EQ(json_body(deleted).at("release").as_int64(), 1);
  const auto read = api.get(kConfig);
  EXPECT_EQ(read.status, 404u);
  EXPECT_EQ(read.header("X-Config-Deleted"), "true");
  EXPECT_EQ(read.header("X-Config-Revision"), response_revision(deleted));
}

TEST(Configs, DecodesPercentEncodingWithinSegments) {
  TestApi api;
  ASSERT_EQ(api.put("/v1/configs/dev/shop/default/a%20b/%E4%B8%AD.txt", "x").status, 201u);
  EXPECT_EQ(api.get("/v1/configs/dev/shop/default/a%20b/%e4%b8%ad.txt").body(), "x");
  EXPECT_EQ(api.get("/v1/configs/dev/shop/%64efault/a%20b/%E4%B8%AD.txt").body(), "x");
  ASSERT_EQ(api.put("/v1/configs/dev/a/b/c/d", "x").status, 201u);
  EXPECT_EQ(api.get("/v1/configs/dev/a%2Fb/c/d").status, 400u) << "an application has no /";
}

TEST(Configs, UsesEtagsAsConditions) {
  TestApi api;
  const auto first = response_revision(api.put(kConfig, "a: 1\n", {{"If-None-Match", "*"}}));
  EXPECT_EQ(api.put(kConfig, "a: 2\n", {{"If-None-Match", "*"}}).status, 412u);
  EXPECT_EQ(api.put(kConfig, "a: 2\n", {{"If-Match", '"' + first + '"'}}).status, 200u);
  EXPECT_EQ(api.put(kConfig, "a: 3\n", {{"If-Match", '"' + first + '"'}}).status, 412u);
  EXPECT_EQ(api.put(kConfig, "a: 3\n", {{"If-Match", first}}).status, 400u);
  EXPECT_EQ(api.put(kConfig, "a: 3\n", {{"If-Match", "\"1\", \"2\""}}).status, 400u);
  EXPECT_EQ(api.send(Method::delete_, kConfig, {}, {{"If-Match", '"' + first + '"'}}).status, 412u);
  EXPECT_EQ(api.put(kConfig, "a: 3\n", {{"If-Match", "*"}}).status, 200u);
  const auto absent = api.put(kConfig + std::string("2"), "a: 3\n", {{"If-Match", "*"}});
  EXPECT_EQ(absent.status, 412u) << "there is nothing that could match";
  EXPECT_EQ(error_code(absent), "conflict");
}

TEST(Configs, MarksRepeatedRequests) {
  TestApi api;
  const auto first = api.put(kConfig, "a: 1\n", {{"Idempotency-Key", "same"}});
  EXPECT_EQ(first.header("X-Config-Repeated"), "");
  const auto again = api.put(kConfig, "a: 1\n", {{"Idempotency-Key", "same"}});
  EXPECT_EQ(again.header("X-Config-Repeated"), "true");
  EXPECT_EQ(again.body(), first.body());
  EXPECT_EQ(again.status, first.status);
}

TEST(Configs, NamesUnknownQueryParameters) {
  TestApi api;
  const auto rejection = api.get(std::string(kConfig) + "?relaese=1");
  EXPECT_EQ(rejection.status, 400u);
  EXPECT_THAT(error_message(rejection), HasReason("query_parameter_mistyped", {{"near", "release"}}));
  for (const char* query : {"?wait=1s", "?after=x", "?after=-1", "?after=1&wait=6m", "?after=1&wait=30", "?release=x",
                            "?release=1&after=1"})
    EXPECT_EQ(api.get(std::string(kConfig) + query).status, 400u) << query;
}

TEST(Configs, ReturnsAndRecords401ForAWrongToken) {
  TestApi api;
  const auto rejection = api.get(kConfig, {}, "Bearer nonsense");
  EXPECT_EQ(rejection.status, 401u);
  EXPECT_NE(rejection.header("WWW-Authenticate"), "");
  const auto records = api.node.audit_records({.action = "authenticate"});
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].target, "GET /v1/configs/{env}/{app}/{cluster}/{name...}");
  EXPECT_EQ(api.get(kConfig, {}, "").status, 401u);
}

TEST(Configs, ListsThePartsOfEachKey) {
  TestApi api;
  api.put("/v1/configs/dev/shop/default/a/b.yaml?comment=why", "a: 1\n");
  const auto list = json_body(api.get("/v1/configs?application=shop"));
  ASSERT_EQ(list.at("items").as_array().size(), 1u);
  const auto& item = list.at("items").as_array()[0].as_object();
  EXPECT_EQ(item.at("environment").as_string(), "dev");
  EXPECT_EQ(item.at("cluster").as_string(), "default");
  EXPECT_EQ(item.at("name").as_string(), "a/b.yaml");
  EXPECT_EQ(item.at("size").to_number<int>(), 5);
  EXPECT_EQ(item.at("comment").as_string(), "why");
  EXPECT_FALSE(list.contains("next"));
}

TEST(Drafts, ReturnsTheErrorsOfADraft) {
  TestApi api;
  const auto saved = api.put(kDraft, "a: 1\na: 2\n");
  ASSERT_EQ(saved.status, 200u);
  EXPECT_FALSE(json_body(saved).at("valid").as_bool());
  const boost::json::object problem = json_body(saved).at("problem").as_object();
  EXPECT_EQ(problem.at("line").to_number<int>(), 2);
  EXPECT_THAT(std::string(problem.at("message").as_string()),
              HasReason("syntax_error", {{"context", "application.yaml"}, {"line", 2}}));
  const auto rejection = api.put(std::string(kConfig) + "?from=draft", "");
  EXPECT_EQ(rejection.status, 400u);
  EXPECT_EQ(json_body(rejection).at("error").at("message"), problem.at("message"));
  const auto finished = api.put(kDraft, "a: 1\n");
  EXPECT_TRUE(json_body(finished).at("valid").as_bool());
  EXPECT_FALSE(json_body(finished).contains("problem"));
}

TEST(Drafts, SavesReadsPublishesAndDiscards) {
  TestApi api;
  const auto saved = api.put(kDraft, "a: 1\n");
  ASSERT_EQ(saved.status, 200u) << saved.body();
  const auto draft = api.get(kDraft);
  EXPECT_EQ(draft.body(), "a: 1\n");
  EXPECT_EQ(draft.header("ETag"), '"' + response_revision(saved) + '"');
  EXPECT_EQ(draft.header("X-Config-Base-Release"), "0");
  EXPECT_EQ(json_body(api.get("/v1/drafts")).at("items").as_array()[0].as_object().at("size").to_number<int>(), 5);
  EXPECT_EQ(api.put(std::string(kConfig) + "?from=draft", "not empty").status, 400u);
  EXPECT_EQ(api.put(std::string(kConfig) + "?from=draft", "").status, 201u);
  EXPECT_EQ(api.send(Method::delete_, kDraft).status, 404u);
}

TEST(Releases, ReturnsHistorySingleReleasesAndDifferences) {
  TestApi api;
  api.put(std::string(kConfig) + "?comment=first", "a: 1\nb: 2\n");
  api.put(kConfig, "a: 1\nb: 3\n");
  const auto history = json_body(api.get(std::string(kReleases) + "?limit=1"));
  EXPECT_EQ(history.at("items").as_array()[0].as_object().at("release").to_number<int>(), 2);
  EXPECT_TRUE(history.contains("next"));
  const auto release = json_body(api.get(std::string(kReleases) + "?release=1"));
  EXPECT_EQ(release.at("content").as_string(), "a: 1\nb: 2\n");
  EXPECT_EQ(release.at("comment").as_string(), "first");
  const auto diff = api.get(std::string(kReleases) + "?diff=1..published");
  EXPECT_THAT(std::string(diff.body()), HasSubstr("\n-b: 2\n+b: 3\n"));
  const auto lines = json_body(api.get(std::string(kReleases) + "?diff=1..2&output=json"));
  EXPECT_FALSE(lines.at("equal").as_bool());
  EXPECT_EQ(lines.at("lines").as_array().size(), 3u);
  const auto back = api.post(std::string(kReleases) + "?rollback=1", "");
  EXPECT_EQ(back.status, 200u) << back.body();
  EXPECT_EQ(api.get(kConfig).body(), "a: 1\nb: 2\n");
  EXPECT_EQ(api.post(kReleases, "").status, 400u);
}

TEST(Releases, ReturnsEachLineOfADiffInJson) {
  TestApi api;
  api.put("/v1/configs/dev/shop/default/a.txt", "same\n\"old\"\t中\n");
  api.put("/v1/configs/dev/shop/default/a.txt", "same\nnew\x01\\");
  const auto response = api.get("/v1/releases/dev/shop/default/a.txt?diff=1..2&output=json");
  EXPECT_EQ(response.header("Content-Type"), "application/json");
  EXPECT_EQ(boost::json::parse(response.body()),
            (boost::json::value{{"from", "1"},
                                {"to", "2"},
                                {"equal", false},
                                {"lines",
                                 {{{"kind", "same"}, {"text", "same"}, {"old_line", 1}, {"new_line", 1}},
                                  {{"kind", "removed"}, {"text", "\"old\"\t中"}, {"old_line", 2}},
                                  {{"kind", "added"}, {"text", "new\x01\\"}, {"new_line", 2}}}}}));
  EXPECT_EQ(api.get("/v1/releases/dev/shop/default/a.txt?diff=1..1&output=json").body(),
            R"({"from":"1","to":"1","equal":true,"lines":[{"kind":"same","text":"same","old_line":1,"new_line":1},)"
            R"({"kind":"same","text":"\"old\"\t中","old_line":2,"new_line":2}]})");
}

TEST(Releases, StreamsADiffOfAMillionLines) {
  TestApi api;
  api.put("/v1/configs/dev/shop/default/a.txt", std::string(1'000'000, '\n'));
  api.put("/v1/configs/dev/shop/default/a.txt", "x");
  const auto response = api.get("/v1/releases/dev/shop/default/a.txt?diff=1..2&output=json");
  EXPECT_EQ(response.status, 200u);
  EXPECT_TRUE(response.body_producer());
  EXPECT_EQ(api.get("/v1/releases/dev/shop/default/a.txt?diff=1..2").status, 200u);
}

TEST(Transfer, ImportsAndExportsAZip) {
  TestApi api;
  const std::string zip = write_zip({{.name = "default/a.yaml", .content = "a: 1\n"}}).value();
  const auto dry = json_body(api.post("/v1/import/dev/shop?dry_run=true", zip));
  EXPECT_EQ(dry.at("published").as_array().size(), 1u);
  EXPECT_EQ(api.get("/v1/configs/dev/shop/default/a.yaml").status, 404u);
  const auto in = api.post("/v1/import/dev/shop?comment=moved", zip);
  ASSERT_EQ(in.status, 200u) << in.body();
  const auto out = api.get("/v1/export/dev/shop");
  EXPECT_EQ(out.header("Content-Type"), "application/zip");
  const auto entries = read_zip(out.body(), 1000).value();
  const auto file = std::ranges::find(entries, "default/a.yaml", &ZipEntry::name);
  ASSERT_NE(file, entries.end());
  EXPECT_EQ(file->content, "a: 1\n");
}

TEST(Configs, RejectsEncodedBodies) {
  TestApi api;
  const auto status = [&](const std::string& target, const TestApi::Headers& headers,
                          const std::string& body = "a: 1\n") { return api.put(target, body, headers).status; };
  EXPECT_EQ(status(kConfig, {{"Content-Type", "application/x-www-form-urlencoded"}}, "a=1b=2"), 400u)
      << "curl -d @FILE";
  for (const char* type : {"multipart/form-data; boundary=x", "Multipart/Mixed", "application/json-patch+json",
                           "application/merge-patch+json"}) {
    EXPECT_EQ(status(kConfig, {{"Content-Type", type}}), 400u) << type;
    EXPECT_EQ(status(kDraft, {{"Content-Type", type}}), 400u) << type;
  }
  for (const char* target : {kConfig, kDraft})
    EXPECT_EQ(status(target, {{"Content-Type", "application/json"}}, R"("a: 1\n")"), 400u) << "a JSON string";
  EXPECT_EQ(status(kConfig, {{"Content-Encoding", "gzip"}}), 400u);
  EXPECT_EQ(status(kConfig, {{"Content-Type", "text/plain; charset=GBK"}}, "a: 联通\n"), 400u);
  EXPECT_EQ(api.get(kConfig).status, 404u);
  for (const char* type : {"text/plain", "application/yaml", "application/octet-stream",
                           "text/plain; charset=\"UTF-8\"", "application/x-www-form-urlencoded"})
    EXPECT_LT(status(kConfig, {{"Content-Type", type}}, std::string("a: 联通 # ") + type), 300u) << type;
  EXPECT_EQ(status(kConfig, {{"Content-Type", "application/json"}}, R"("a": "b")"), 200u) << "more than a string";
}

TEST(Configs, ReplacesContentWithBlankContentOnlyWithForce) {
  TestApi api;
  ASSERT_EQ(api.put(kConfig, "a: 1\n").status, 201u);
  EXPECT_EQ(api.put(kConfig, "").status, 400u);
  EXPECT_EQ(api.put(std::string(kConfig) + "?empty=true", "").status, 200u);
}

}  // namespace
}  // namespace cc::api::native
