#include "documents/edit/set_value.h"

#include <gmock/gmock.h>

#include "base/test_errors.h"

namespace cc {
namespace {

std::string set(ConfigFormat format, std::string_view content, std::string_view key, std::string_view value) {
  const auto changed = set_config_value(format, content, key, value);
  return changed ? *changed : "error: " + changed.error().message;
}

TEST(SetValue, ChangesNothingElseInYaml) {
  constexpr auto kContent =
      "# pool\n"
      "server:\n"
      "  pool: 10   # connections\n"
      "  hosts: [a, 'b', \"c\"]\n"
      "  \"log level\": info\r\n"
      "---\n"
      "other: {x: 1, y: two}\n";
  const auto source_key = [&](std::string_view old, std::string_view now) {
    std::string out = kContent;
    return out.replace(out.find(old), old.size(), now);
  };
  EXPECT_EQ(set(ConfigFormat::yaml, kContent, "server.pool", "20"), source_key("10 ", "20 "));
  EXPECT_EQ(set(ConfigFormat::yaml, kContent, "server.hosts[0]", "x"), source_key("[a", "[x"));
  EXPECT_EQ(set(ConfigFormat::yaml, kContent, "server.hosts[1]", "it's"), source_key("'b'", "'it''s'"));
  EXPECT_EQ(set(ConfigFormat::yaml, kContent, "server.hosts[2]", "1"), source_key("\"c\"", "\"1\""));
  EXPECT_EQ(set(ConfigFormat::yaml, kContent, "server.log level", "debug"), source_key("info", "debug"));
  EXPECT_EQ(set(ConfigFormat::yaml, kContent, "other.y", "2"), source_key("two", "2"));
}

TEST(SetValue, QuotesValuesThatWouldChangeTheirType) {
  for (const std::string_view value :
       {"no", "1.10", "a: b", "a #b", " a", "", "[", "a\nb", "0123", "*x", "null", "~"}) {
    const std::string changed = set(ConfigFormat::yaml, "a: x\n", "a", value);
    EXPECT_THAT(changed, testing::StartsWith("a: \"")) << value;
  }
  EXPECT_EQ(set(ConfigFormat::json, R"({"a": 0.5})", "a", "0.50"), R"({"a": 0.50})");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: true # x\n", "a", "off"), "a: false # x\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: 1.9\n", "a", "1.10"), "a: 1.10\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: ~\n", "a", "中文"), "a: 中文\n");
  EXPECT_EQ(set(ConfigFormat::json, R"({"a": 1, "b": "x"})", "a", "x"), R"({"a": "x", "b": "x"})");
  EXPECT_EQ(set(ConfigFormat::json, R"({"a": 1, "b": "x"})", "a", "true"), R"({"a": true, "b": "x"})");
  EXPECT_EQ(set(ConfigFormat::json, R"({"a": 1, "b": "x"})", "b", "2"), R"({"a": 1, "b": "2"})");
  EXPECT_EQ(set(ConfigFormat::toml, "# é\n[s]\n\"é\" = 'é' # x\n", "s.é", "\"q\""),
            "# é\n[s]\n\"é\" = \"\\\"q\\\"\" # x\n");
  EXPECT_EQ(set(ConfigFormat::toml, "[s]\na.b = 1 # x\n", "s.a.b", "2"), "[s]\na.b = 2 # x\n");
}

TEST(SetValue, FindsValuesAfterAnchorsOnSeveralLinesAndInATopLevelList) {
  EXPECT_EQ(set(ConfigFormat::yaml, "a: &x !!str b # c\n", "a", "d"), "a: &x !!str d # c\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: 'b\n  c' # d\n", "a", "e"), "a: 'e' # d\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a:\n- \"b\n  c\"\n", "a[0]", "e"), "a:\n- \"e\"\n");
  EXPECT_EQ(set(ConfigFormat::json, "[1, 2]", "document[1]", "3"), "[1, 3]");
}

TEST(SetValue, SupportsLinesOfProperties) {
  constexpr auto kContent = "# a=0\na = 1\r\nb\\ c: x\\\n  y\nd\na=2";
  EXPECT_EQ(set(ConfigFormat::properties, kContent, "a", " 3"), "# a=0\na = 1\r\nb\\ c: x\\\n  y\nd\na=\\ 3");
  EXPECT_EQ(set(ConfigFormat::properties, kContent, "b c", "z"), "# a=0\na = 1\r\nb\\ c: z\nd\na=2");
  EXPECT_EQ(set_config_value(ConfigFormat::properties, kContent, "e", "x=y", true),
            std::string(kContent) + "\ne=x\\=y\n");
  EXPECT_EQ(set_config_value(ConfigFormat::properties, "", "e", "1", true), "e=1\n");
  EXPECT_EQ(set_config_value(ConfigFormat::properties, "a=b,\\\n", "e", "1", true), "a=b,\\\n\ne=1\n");
  EXPECT_EQ(set_config_value(ConfigFormat::properties, "a=b\\", "e", "1", true), "a=b\\\n\ne=1\n");
  EXPECT_EQ(set_config_value(ConfigFormat::properties, "a=b\\\\\r\n", "e", "1", true), "a=b\\\\\r\ne=1\n");
  EXPECT_THAT(set(ConfigFormat::properties, "a=1", "e", "1"), HasReason("key_not_in_document", {{"key", "e"}}));
}

TEST(SetValue, RejectsChangesThatWouldAffectOtherKeys) {
  EXPECT_THAT(set(ConfigFormat::yaml, "a: 1\n", "b", "1"), HasReason("key_not_in_document", {{"key", "b"}}));
  EXPECT_THAT(set(ConfigFormat::yaml, "a: &x 1\nb: *x\n", "b", "2"), HasReason("key_not_changeable_alone"));
  EXPECT_THAT(set(ConfigFormat::yaml, "a: &x 1\nb: *x\n", "a", "2"), HasReason("key_not_changeable_alone"));
  EXPECT_THAT(set(ConfigFormat::yaml, "a: 1\n---\na: 2\n", "a", "3"), HasReason("key_not_changeable_alone"));
  EXPECT_THAT(set(ConfigFormat::yaml, "a: |\n  x\n  y\n", "a", "3"), HasReason("key_not_changeable_alone"));
  EXPECT_THAT(set(ConfigFormat::yaml, "a: x\n  y\n", "a", "3"), HasReason("key_not_changeable_alone"));
  EXPECT_THAT(set(ConfigFormat::yaml, "a: []\n", "a", "3"), HasReason("key_not_changeable_alone"));
  EXPECT_THAT(set(ConfigFormat::text, "a", "a", "3"), HasReason("format_has_no_keys_to_set", {{"format", "text"}}));
}

TEST(SetValue, KeepsAByteOrderMark) {
  EXPECT_EQ(set(ConfigFormat::yaml,
                "\xEF\xBB\xBF"
                "a: 1\n",
                "a", "2"),
            "\xEF\xBB\xBF"
            "a: 2\n");
}

}  // namespace
}  // namespace cc
