#include "documents/keys/nested_keys.h"

#include <gtest/gtest.h>

#include "documents/keys/properties_text.h"

namespace cc {
namespace {

TEST(NestedKeysTest, NestsFlatKeys) {
  const FlatKeyValues keys{
      {"server.port", "8080", FlatValueType::number}, {"server.hosts[0]", "a"}, {"server.hosts[1].name", "b c"},
      {"on", "true", FlatValueType::boolean},         {"code", "0123"},         {"m[a.b/c]", "x"}};
  EXPECT_EQ(to_nested_json(keys),
            R"({"server":{"port":8080,"hosts":["a",{"name":"b c"}]},"on":true,"code":"0123","m":{"[a.b/c]":"x"}})");
  EXPECT_EQ(to_nested_yaml(keys),
            "server:\n  port: 8080\n  hosts:\n    - a\n    -\n      name: \"b c\"\n\"on\": true\ncode: \"0123\"\n"
            "m:\n  \"[a.b/c]\": x\n");
  EXPECT_EQ(flatten_config(ConfigFormat::yaml, to_nested_yaml(keys)).value().at(0).keys.size(), keys.size());
  EXPECT_EQ(to_nested_json({{"a", "1"}}), R"({"a":"1"})");
  EXPECT_EQ(to_nested_yaml({{"a", "true"}}), "a: \"true\"\n");
  EXPECT_EQ(to_nested_yaml({}), "{}\n");
}

TEST(NestedKeysTest, KeepsConflictingKeysFlat) {
  EXPECT_EQ(to_nested_json({{"a", "x"}, {"a.b", "y"}}), R"({"a":"x","a.b":"y"})");
  EXPECT_EQ(to_nested_json({{"a.b", "x"}, {"a[0]", "y"}}), R"({"a":{"b":"x"},"a[0]":"y"})");
  EXPECT_EQ(to_nested_json({{"a[1]", "x"}}), R"({"a[1]":"x"})");
  const std::string brackets(1'000'000, '[');  // takes half a minute if each is compared with the rest of the key
  EXPECT_EQ(to_nested_json({{brackets, "x"}}), "{\"" + brackets + "\":\"x\"}");
}

TEST(NestedKeysTest, ReplacesPlaceholders) {
  const auto resolved = [](FlatKeyValues keys) { return resolve_placeholders(keys).value().at(0).value; };
  EXPECT_EQ(resolved({{"a", "${b} ${c:none} ${d}"}, {"b", "<${e}>"}, {"e", "1"}}), "<1> none ${d}");
  EXPECT_EQ(resolved({{"a", "${x-${b}}"}, {"b", "1"}, {"x-1", "y"}}), "y");
  EXPECT_EQ(resolved({{"a", "${a} ${b"}}), "${a} ${b");
  EXPECT_EQ(resolved({{"a", "\\${b} ${b:{x}}"}, {"b", "1"}}), "${b} 1");
  FlatKeyValues laughs{{"a0", std::string(1000, 'x')}};
  for (int i = 1; i < 40; ++i)
    laughs.push_back({"a" + std::to_string(i), "${a" + std::to_string(i - 1) + "}${a" + std::to_string(i - 1) + "}"});
  EXPECT_EQ(resolve_placeholders(laughs).error().code, Code::exhausted);
}

TEST(NestedKeysTest, KeepsPlaceholdersThatAreNestedTooDeeply) {
  constexpr int kLevels = 50'000;
  std::string nested;
  for (int i = 0; i < kLevels; ++i)
    nested += "${";
  nested += "b" + std::string(kLevels, '}');
  EXPECT_EQ(resolve_placeholders({{"a", nested}}).value().at(0).value, nested);
}

TEST(PropertiesTextTest, RoundTrips) {
  const FlatKeyValues keys{{"a b=c", " x:\ty\n"}, {"中", "文 \\"}, {"#k", ""}};
  EXPECT_EQ(flatten_config(ConfigFormat::properties, format_properties(keys)).value().at(0).keys, keys);
}

}  // namespace
}  // namespace cc
