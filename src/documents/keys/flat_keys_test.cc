#include "documents/keys/flat_keys.h"

#include <fstream>
#include <sstream>

#include <boost/json.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_source_path.h"
#include "documents/formats/format.h"

namespace cc {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// As Spring Boot reads them.
FlatKeyValues flattened_keys(ConfigFormat format, std::string_view content) {
  const auto documents = flatten_config(format, content).value();
  return documents.empty() ? FlatKeyValues{} : KeyReader(Spelling::spring).read(documents.front());
}

std::string flattened_value(std::string_view yaml_value) {
  return flattened_keys(ConfigFormat::yaml, "a: " + std::string(yaml_value) + "\n").at(0).value;
}

std::vector<std::string> keys_with_lines(ConfigFormat format, std::string_view content) {
  std::vector<std::string> found;
  const FlatDocuments documents = flatten_config_with_lines(format, content).value();
  for (const FlatDocument& document : documents) {
    for (std::size_t i = 0; i < document.keys.size(); ++i)
      found.push_back(document.keys[i].key + ":" + std::to_string(document.line_numbers.at(i)));
  }
  return found;
}

TEST(FlatKeysTest, HaveTheLinesOfTheirValues) {
  EXPECT_THAT(keys_with_lines(ConfigFormat::yaml, "a:\n  b: 1\n  c:\n\nl:\n  - x\n---\na: 2\n"),
              ElementsAre("a.b:2", "a.c:3", "l[0]:6", "a:8"));
  EXPECT_THAT(keys_with_lines(ConfigFormat::yaml, "d: &d\n  a: 1\n  b: 1\ne:\n  <<: *d\n  b: 2\n"),
              ElementsAre("d.a:2", "d.b:3", "e.a:2", "e.b:6"));
  EXPECT_THAT(keys_with_lines(ConfigFormat::properties, "a=1\r\nb=1\r\na=2\r\n#---\r\nc=3"),
              ElementsAre("a:3", "b:2", "c:5"));
  EXPECT_THAT(keys_with_lines(ConfigFormat::json, "\xEF\xBB\xBF{\n\"a\": [\n1]}"), ElementsAre("a[0]:3"));
  EXPECT_THAT(keys_with_lines(ConfigFormat::toml, "x = 1\n[t]\ny = 2\n"), ElementsAre("x:1", "t.y:3"));
}

// tests/data/flat-keys.json: documents, and the keys that Spring Boot 3.5.16 reads from them.
TEST(FlatKeysTest, MatchThoseOfSpringBoot) {
  std::ifstream file(source_path("tests/data/flat-keys.json"));
  std::stringstream text;
  text << file.rdbuf();
  const auto cases = boost::json::parse(text.str()).as_array();
  ASSERT_GT(cases.size(), 100U);
  std::size_t refused = 0;
  for (const auto& entry : cases) {
    if (entry.get_object().contains("ours")) continue;  // the reason for a different result
    const std::string content(entry.at("content").as_string());
    const ConfigFormat format = parse_format(entry.at("format").as_string()).value();
    // Spring Boot accepts more than validate_syntax(): common parsers disagree on such content, or reject it.
    if (!validate_syntax(format, content)) {
      ++refused;
      continue;
    }
    boost::json::array documents;
    for (const FlatDocument& document : flatten_config(format, content).value()) {
      boost::json::object keys;
      for (const auto& [key, value, type] : document.spring_keys.value_or(document.keys))
        keys.emplace(key, value);
      documents.emplace_back(std::move(keys));
    }
    EXPECT_EQ(documents, entry.at("documents").as_array()) << content;
  }
  EXPECT_LT(refused, cases.size() / 10);
}

TEST(FlatKeysTest, KeepTheOrderOfTheDocument) {
  const FlatKeyValues expected{{"z", "1"}, {"b.y", "2"}, {"b.a[0]", "x"}, {"b.a[1].c", "3"}, {"a", ""}};
  EXPECT_EQ(flattened_keys(ConfigFormat::yaml, "z: 1\nb:\n  y: 2\n  a: [x, {c: 3}]\na: []\n"), expected);
  EXPECT_EQ(flattened_keys(ConfigFormat::json, R"({"z":1,"b":{"y":2,"a":["x",{"c":3}]},"a":[]})"), expected);
  EXPECT_EQ(flattened_keys(ConfigFormat::toml, "z = 1\nb.y = 2\nb.a = ['x', {c = 3}]\na = []\n"), expected);
  EXPECT_EQ(flattened_keys(ConfigFormat::properties, "z=1\nb.y=2\nb.a[0]=x\nb.a[1].c=3\na=\n"), expected);
}

TEST(FlatKeysTest, HaveValuesAndKeysAsWritten) {
  EXPECT_EQ(flatten_config(ConfigFormat::yaml, "a: [1.10, off, 012345]\nNO: 12:30\n404: ~\n").value().at(0).keys,
            (FlatKeyValues{{"a[0]", "1.10"}, {"a[1]", "off"}, {"a[2]", "012345"}, {"NO", "12:30"}, {"[404]", ""}}));
}

TEST(FlatKeysTest, FormatNumbersLikeJavaForSpring) {
  EXPECT_EQ(flattened_value("1e3"), "1000.0");
  EXPECT_EQ(flattened_value("1.50"), "1.5");
  EXPECT_EQ(flattened_value("12345678.5"), "1.23456785E7");
  EXPECT_EQ(flattened_value("0.0001"), "1.0E-4");
  EXPECT_EQ(flattened_value("0xFFFFFFFFFFFFFFFFFFFF"), "1208925819614629174706175");
  EXPECT_EQ(flattened_value("1.0e+400"), "Infinity");
  EXPECT_EQ(flattened_value("12:30:45"), "45045");
  EXPECT_EQ(flattened_value("2026-12-18"), "2026-12-18");
  EXPECT_EQ(flattened_keys(ConfigFormat::toml, "a = 1e3\nb = 2026-12-18T10:11:12Z\nc = 0x1F\n"),
            (FlatKeyValues{{"a", "1000.0"}, {"b", "2026-12-18T10:11:12Z"}, {"c", "31"}}));
  EXPECT_EQ(flattened_keys(ConfigFormat::json, "{\"a\":1e3,\"b\":12345678901234567890,\"c\":null,\"d\":true}"),
            (FlatKeyValues{{"a", "1000.0"}, {"b", "12345678901234567890"}, {"c", ""}, {"d", "true"}}));
}

TEST(FlatKeysTest, OmitAnEmptyMapButKeepItsPositionInAList) {
  EXPECT_EQ(flattened_keys(ConfigFormat::yaml, "m: {}\nl: [x, {}, y]\n"),
            (FlatKeyValues{{"l[0]", "x"}, {"l[1]", ""}, {"l[2]", "y"}}));
}

TEST(FlatKeysTest, ContainBlockTextsAfterAnAnchorOrATag) {
  EXPECT_EQ(flattened_keys(ConfigFormat::yaml, "l:\n- &a |\n  make\n   it\n- !!str |-\n  - &b |\n  x\n- *a\n"),
            (FlatKeyValues{{"l[0]", "make\n it\n"}, {"l[1]", "- &b |\nx"}, {"l[2]", "make\n it\n"}}));
}

TEST(FlatKeysTest, ReadPropertiesAsUtf8WithEscapes) {
  EXPECT_EQ(flattened_keys(ConfigFormat::properties, "a=你好\nb=\\u4f60\\ud83d\\ude00\nc\\:d = x \ne=1\\\n   2\n"),
            (FlatKeyValues{{"a", "你好"}, {"b", "你😀"}, {"c:d", "x "}, {"e", "12"}}));
}

TEST(FlatKeysTest, AreEmptyForTextAndXml) {
  EXPECT_THAT(flatten_config(ConfigFormat::text, "a=1").value(), IsEmpty());
  EXPECT_THAT(flatten_config(ConfigFormat::xml, "<a/>").value(), IsEmpty());
  EXPECT_FALSE(can_flatten(ConfigFormat::xml));
}

TEST(FlatKeysTest, RejectDocumentsThatWouldExhaustTheMemory) {
  std::string json = "{\"" + std::string(100'000, 'k') + "\":{\"k\":1";
  for (int i = 0; i < 1000; ++i)
    json += ",\"k" + std::to_string(i) + "\":1";
  json += "}}";
  const auto flat = flatten_config(ConfigFormat::json, json);
  ASSERT_FALSE(flat);
  EXPECT_THAT(flat.error().message, testing::HasSubstr("as flat keys"));
}

TEST(FlatKeysTest, HaveOneLimitForAllDocuments) {
  // Each document has keys of 11 MB.
  const std::string key(1000, 'k');
  std::string items = "1";
  for (int i = 1; i < 10'000; ++i)
    items += ",1";
  const std::string yaml = key + ": [" + items + "]\n", properties = key + "[]=" + items + "\n";
  EXPECT_TRUE(flatten_config(ConfigFormat::yaml, yaml));
  EXPECT_TRUE(flatten_config(ConfigFormat::properties, properties));
  for (const auto& flat : {flatten_config(ConfigFormat::yaml, yaml + "---\n" + yaml),
                           flatten_config(ConfigFormat::properties, properties + "#---\n" + properties)}) {
    ASSERT_FALSE(flat);
    EXPECT_THAT(flat.error().message, testing::HasSubstr("as flat keys"));
  }
}

// All keys of this list would have 250 GB.
TEST(FlatKeysTest, StopExpandingAListOfPropertiesAtTheLimit) {
  const auto flat =
      flatten_config(ConfigFormat::properties, std::string(500'000, 'k') + "[]=" + std::string(500'000, ','));
  ASSERT_FALSE(flat);
  EXPECT_THAT(flat.error().message, testing::HasSubstr("as flat keys"));
}

TEST(FlatKeysTest, SelectDocumentsByProfile) {
  const auto holds = [](std::string_view expression, std::vector<std::string> profiles) {
    const auto documents =
        flatten_config(ConfigFormat::yaml, "spring.config.activate.on-profile: \"" + std::string(expression) + "\"\n")
            .value();
    return matches_profiles(documents.at(0), profiles);
  };
  EXPECT_TRUE(holds("dev", {"dev"}));
  EXPECT_FALSE(holds("dev", {"default"}));
  EXPECT_TRUE(holds("!dev", {"default"}));
  EXPECT_TRUE(holds("a, b", {"b"}));
  EXPECT_TRUE(holds("a & !(b | c)", {"a", "d"}));
  EXPECT_FALSE(holds("a & !(b | c)", {"a", "c"}));
  EXPECT_TRUE(holds("blue green", {"blue green"}));
  for (const std::string_view broken : {"a & b | a", "(a", "a)", "&a", "a !b"})
    EXPECT_FALSE(holds(broken, {"a", "b"})) << broken;
  EXPECT_TRUE(holds("", {"a"})) << "an empty value is no condition";
  EXPECT_TRUE(matches_profiles(FlatDocument{}, {}));
}

TEST(FlatKeysTest, KeepTheFirstPositionAndTheLastValueWhenMerged) {
  const auto documents = flatten_config(ConfigFormat::yaml,
                                        "a: 1\nb: 1\n---\nspring.config.activate.on-profile: dev\nb: 2\n---\n"
                                        "c: 3\na: 3\n---\nspring.config.activate.on-cloud-platform: kubernetes\nc: 4\n")
                             .value();
  ASSERT_EQ(documents.size(), 4U);
  const std::vector<std::string> none{"default"}, dev{"dev"};
  FlatKeyValues keys;
  merge_documents_into(keys, documents, none);
  EXPECT_THAT(keys, ElementsAre(FlatKeyValue{"a", "3"}, FlatKeyValue{"b", "1"}, FlatKeyValue{"c", "3"}));
  merge_documents_into(keys, documents, dev);
  EXPECT_THAT(keys, ElementsAre(FlatKeyValue{"a", "3"}, FlatKeyValue{"b", "2"}, FlatKeyValue{"c", "3"},
                                FlatKeyValue{"spring.config.activate.on-profile", "dev"}));
}

}  // namespace
}  // namespace cc
