#include "cli/structured_output.h"

#include <boost/json.hpp>
#include <gtest/gtest.h>

namespace cc::cli {
namespace {

namespace json = boost::json;

TEST(Yaml, IndentsObjectsAndListsByTwoBlanks) {
  const json::value value = json::parse(R"({"items":[{"name":"a","tags":["x","y"]},{"name":"b"}],"next":null})");
  EXPECT_EQ(to_yaml(value),
            "items:\n"
            "  - name: a\n"
            "    tags:\n"
            "      - x\n"
            "      - \"y\"\n"
            "  - name: b\n"
            "next: null\n");
}

TEST(Yaml, WritesEmptyListsAndObjectsOnOneLine) {
  EXPECT_EQ(to_yaml(json::parse(R"({"items":[],"counts":{}})")), "items: []\ncounts: {}\n");
  EXPECT_EQ(to_yaml(json::array{}), "[]\n");
}

TEST(Yaml, QuotesTextThatParsersWouldReadAsAnotherType) {
  for (const char* text : {"",           "true",  "No",    "on", "~",
                           "null",       "1.0",   "12:30", "-x", "- x",
                           "a: b",       "a #b",  "x:",    " x", "2026-01-01T00:00:00Z",
                           "line\nline", "\"q\"", "*x",    "&x", "!x",
                           "%x",         "@x",    "`x`",   "{x", "[x"}) {
    EXPECT_EQ(to_yaml(json::value(text)), json::serialize(json::value(text)) + "\n") << text;
  }
}

TEST(Yaml, KeepsNamesUnquotedAndOtherTextReadable) {
  EXPECT_EQ(to_yaml(json::value("prod/order-service/default/a.yaml")), "prod/order-service/default/a.yaml\n");
  EXPECT_EQ(to_yaml(json::value("raise 中文")), "\"raise 中文\"\n");
}

TEST(Yaml, KeepsNumbersAndBooleans) {
  EXPECT_EQ(to_yaml(json::parse(R"({"revision":18446744073709551615,"deleted":false})")),
            "revision: 18446744073709551615\ndeleted: false\n");
}

TEST(PrettyJson, WritesNumbersReadably) {
  EXPECT_EQ(to_pretty_json(json::parse(R"({"a":1.5,"b":1616.87})")), "{\n  \"a\": 1.5,\n  \"b\": 1616.87\n}\n");
}

TEST(PrettyJson, IndentsAndRoundTrips) {
  const json::value value = json::parse(R"({"a":[1,{"b":"中\n"}],"c":{}})");
  const std::string text = to_pretty_json(value);
  EXPECT_EQ(text, "{\n  \"a\": [\n    1,\n    {\n      \"b\": \"中\\n\"\n    }\n  ],\n  \"c\": {}\n}\n");
  EXPECT_EQ(json::parse(text), value);
}

TEST(Yaml, EscapesControlCharactersLikeJson) {
  const json::value text = {{"a", "\x1b[31m \x7f \xc2\x9b \xe2\x80\xae"}};
  EXPECT_EQ(to_yaml(text), "a: \"\\u001b[31m \\u007f \\u009b \\u202e\"\n");
  EXPECT_EQ(json::parse(to_pretty_json(text)), text);
  EXPECT_EQ(to_pretty_json(text).find('\x1b'), std::string::npos);
}

}  // namespace
}  // namespace cc::cli
