// POST /v1/entries: the keys of the content in an editor, and edits to them.
#include <gmock/gmock.h>

#include "server/api/native/test_api.h"

namespace cc::api::native {
namespace {

namespace json = boost::json;

class Entries : public testing::Test {
 protected:
  static json::object item(const std::string& format, const std::string& content, const std::string& edits = "[]") {
    return {{"format", format}, {"content", content}, {"edits", json::parse(edits)}};
  }
  static std::string body(const json::array& items) { return json::serialize(json::object{{"items", items}}); }
  json::array list(const json::array& items) {
    const auto response = api.post("/v1/entries", body(items));
    EXPECT_EQ(response.status, 200u) << response.body();
    return json_body(response).at("items").as_array();
  }
  json::object list_one(const json::object& only) { return list(json::array(1, only)).at(0).as_object(); }

  TestApi api;
};

TEST_F(Entries, HaveTheTextAsWrittenWithTypeAndPosition) {
  EXPECT_EQ(json::value(list_one(item("yaml", "a: 1.10 # why\nb: '5'\n"))), json::parse(R"({"entries": [
      {"document": 0, "section": "", "key": "a", "value": "1.10", "type": "number", "editable": true,
       "line": 1, "begin": 3, "end": 7, "comment": "why"},
      {"document": 0, "section": "", "key": "b", "value": "5", "type": "string", "needs_quotes": true,
       "editable": true, "line": 2, "begin": 17, "end": 20}]})"));
}

TEST_F(Entries, AreThoseAfterAllEditsInOrder) {
  const auto result = list_one(item("properties", "a=1\nb=2\n", R"([{"key": "c", "value": "3", "add": true},
      {"key": "c", "value": "4"}, {"key": "a", "value": null}])"));
  EXPECT_EQ(result.at("content"), "b=2\nc=4\n");
  EXPECT_EQ(result.at("entries").as_array().size(), 2u);
}

TEST_F(Entries, StayStringsUnlessTheTypeIsInferred) {
  const auto result = list_one(item("yaml", "a: x\nb: x\n", R"([{"key": "a", "value": "5"},
      {"key": "b", "value": "5", "infer_type": true}])"));
  EXPECT_EQ(result.at("content"), "a: \"5\"\nb: 5\n");
}

TEST_F(Entries, OfEnvKeepTheReferencesThatTheyHave) {
  const auto result = list_one(item("env", "A=${H}/1\nB=${H}/1\nC=1\n", R"([
      {"key": "A", "value": "${H}/2"},
      {"key": "B", "value": "${H} ${NEW}"}, {"key": "C", "value": "${H}/2"}])"));
  EXPECT_EQ(result.at("content"), "A=${H}/2\nB=\"${H} \\${NEW}\"\nC='${H}/2'\n");
}

TEST_F(Entries, NameTheEditThatFails) {
  const auto result = list_one(item("yaml", "a: 1\n", R"([{"key": "a", "value": "2"}, {"key": "b", "value": "2"}])"));
  EXPECT_EQ(result.at("failed_edit"), 1);
  EXPECT_EQ(result.at("error").at("code"), "not_found");
  EXPECT_FALSE(result.contains("content"));
}

TEST_F(Entries, OfOneItemDoNotDependOnTheErrorsOfOthers) {
  api.node.services().limits.max_content_bytes = 1000;
  const auto results = list({item("json", "{"), item("env", std::string(1001, '#')), item("env", "A=1\n")});
  EXPECT_EQ(results.at(0).at("error").at("reason"), "syntax_error");
  EXPECT_EQ(results.at(1).at("error").at("reason"), "content_too_large");
  EXPECT_EQ(results.at(2).at("entries").as_array().size(), 1u);
}

TEST_F(Entries, AreLimitedForTheWholeRequest) {
  const auto numbers = item("json", json::serialize(json::object{{"a", json::array(30'000, json::value(1))}}));
  const auto results = list({numbers, numbers});
  EXPECT_EQ(results.at(0).at("entries").as_array().size(), 30'000u);
  EXPECT_EQ(results.at(1).at("error").at("reason"), "too_many_entries");
  EXPECT_EQ(api.post("/v1/entries", body(json::array(101, item("env", "")))).status, 400u);
  const auto edited = item("env", "A=1", R"([{"key": "A", "value": "2"}])");
  EXPECT_EQ(api.post("/v1/entries", body(json::array(21, edited))).status, 400u);
}

TEST_F(Entries, AreNotRemovedByAnEditThatOmitsItsValue) {
  EXPECT_EQ(api.post("/v1/entries", body(json::array(1, item("env", "A=1", R"([{"key": "A"}])")))).status, 400u);
}

}  // namespace
}  // namespace cc::api::native
