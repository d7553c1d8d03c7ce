#include "documents/search/text_search.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "documents/formats/line_index.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_positions.h"

namespace cc {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;
using testing::StartsWith;

std::vector<std::string> positions(ConfigFormat format, std::string_view content) {
  std::vector<std::string> out;
  for_each_key(parse_document(format, content).value(), KeyWalk::written, [&](const KeyPosition& key) {
    if (key.depth != 0) out.push_back(fmt::format("{}:{}", LineIndex(content).line_at(key.offset()), key.path));
  });
  return out;
}

std::vector<std::string> described(const std::vector<TextMatch>& matches) {
  std::vector<std::string> out;
  for (const TextMatch& match : matches)
    out.push_back(fmt::format("{}|{}|{}", match.line, match.text, match.key));
  return out;
}

constexpr std::string_view kYaml = "server:\n  port: 8080\n  hosts:\n    - a\n    - name: b\nspring.port: 1\n";

TEST(KeyPlaces, FindLinesInYaml) {
  EXPECT_THAT(positions(ConfigFormat::yaml, kYaml),
              ElementsAre("1:server", "2:server.port", "3:server.hosts", "4:server.hosts[0]", "5:server.hosts[1]",
                          "5:server.hosts[1].name", "6:spring.port"));
  EXPECT_THAT(positions(ConfigFormat::yaml,
                        "\xEF\xBB\xBF"
                        "a: {b: 1, [x, y]: 2, 80: 3}\n---\na: &x [1]\nc: *x\n"),
              ElementsAre("1:a", "1:a.b", "1:a[[x, y]]", "1:a[80]", "3:a", "3:a[0]", "4:c"));
}

TEST(KeyPlaces, FindLinesInJson) {
  EXPECT_THAT(
      positions(ConfigFormat::json, "{\"a\": {\"b\\\"c\": [1, {\"d\": null}, []]},\r\n \"e\": \"}\", \"f\": {}}"),
      ElementsAre("1:a", "1:a.b\"c", "1:a.b\"c[0]", "1:a.b\"c[1]", "1:a.b\"c[1].d", "1:a.b\"c[2]", "2:e", "2:f"));
  EXPECT_THAT(positions(ConfigFormat::json, "[[true],2]"),
              ElementsAre("1:document[0]", "1:document[0][0]", "1:document[1]"));
  EXPECT_THAT(positions(ConfigFormat::json, "\"text\""), IsEmpty());
}

TEST(KeyPlaces, FindLinesInTomlAndProperties) {
  EXPECT_THAT(positions(ConfigFormat::toml, "x = 1\n[server]\nport = 2\nl = [1, {y = 2}]\n[server.tls]\non = true\n"),
              ElementsAre("1:x", "2:server", "3:server.port", "4:server.l", "4:server.l[0]", "4:server.l[1]",
                          "4:server.l[1].y", "5:server.tls", "6:server.tls.on"));
  EXPECT_THAT(positions(ConfigFormat::properties, "# a\na.b=1\\\n  2\n#---\nc : 3"), ElementsAre("2:a.b", "5:c"));
  EXPECT_THAT(positions(ConfigFormat::text, "a=1"), IsEmpty());
}

TEST(TextSearch, FindsValuesThatAreWrittenWithEscapes) {
  for (const auto& [format, content] : {std::pair(ConfigFormat::properties, "a=1\nurl=//db\\:1/\\u8ba2"),
                                        {ConfigFormat::json, "{\"a\": 1,\n\"url\": \"\\/\\/db:1\\/\\u8ba2\"}"}}) {
    const TextSearch search("DB:1/订");
    EXPECT_FALSE(search.might_match(content));
    EXPECT_TRUE(search.might_match(content, unescaped_strings(format, content)));
    EXPECT_THAT(described(search.find_keys(format, content, true)), ElementsAre(StartsWith("2|")));
  }
}

TEST(TextSearch, ReturnsTheFirstMatchingLines) {
  EXPECT_THAT(described(TextSearch("PORT").find_lines(kYaml)), ElementsAre("2|  port: 8080|", "6|spring.port: 1|"));
  EXPECT_THAT(described(TextSearch("PORT", true).find_lines(kYaml)), IsEmpty());
  EXPECT_THAT(TextSearch("a").find_lines("a\ra a\r\na\na"), SizeIs(3));
  std::string many;
  for (std::size_t i = 0; i <= TextSearch::kMaxMatches; ++i)
    many += "a\n";
  EXPECT_THAT(TextSearch("a").find_lines(many), SizeIs(TextSearch::kMaxMatches));
  EXPECT_THAT(described(TextSearch("b\nc").find_lines("a\nb\nc")), ElementsAre("2|b|"));
}

TEST(TextSearch, ReturnsTheMatchingPartOfALongLine) {
  std::string line;
  for (int i = 0; i < 1000; ++i)
    line += "中";
  const auto found = TextSearch("needle").find_lines(line + "needle" + line);
  ASSERT_THAT(found, SizeIs(1));
  EXPECT_EQ(found[0].text.find("needle"), 40 * 3u);
  EXPECT_EQ(found[0].text.size(), 40 * 3u + 6 + 154 * 3);
}

TEST(TextSearch, FindsNestedKeysByTheirFullName) {
  EXPECT_THAT(described(TextSearch("Server.Port").find_keys(ConfigFormat::yaml, kYaml)),
              ElementsAre("2|  port: 8080|server.port"));
  EXPECT_THAT(described(TextSearch("server").find_keys(ConfigFormat::yaml, kYaml)), ElementsAre("1|server:|server"))
      << "not each key below it";
  EXPECT_THAT(described(TextSearch("hosts[1].n").find_keys(ConfigFormat::yaml, kYaml)),
              ElementsAre("5|    - name: b|server.hosts[1].name"));
  EXPECT_THAT(described(TextSearch("8080").find_keys(ConfigFormat::yaml, kYaml)), IsEmpty()) << "that is a value";
  EXPECT_THAT(described(TextSearch("server.nothing").find_keys(ConfigFormat::yaml, kYaml)), IsEmpty());
}

TEST(TextSearch, FindsAKeyWithItsValueInEachFormat) {
  for (const char* expected : {"server.port=8080", "Server.Port: 80", "port = 8080"})
    EXPECT_THAT(described(TextSearch(expected).find_key_value_pairs(ConfigFormat::yaml, kYaml)),
                ElementsAre("2|  port: 8080|server.port"));
  EXPECT_EQ(TextSearch("c=3").find_key_value_pairs(ConfigFormat::properties, "a=1\rb=2\nc=3\r\n").at(0).text, "c=3");
  EXPECT_THAT(described(TextSearch("a.b=x").find_key_value_pairs(ConfigFormat::json, R"({"a": {"b": "x"}})")),
              ElementsAre(R"(1|{"a": {"b": "x"}}|a.b)"));
  for (const char* expected : {"server.port=1", "server.port=080", "server=8080", "=8080", "server.port"})
    EXPECT_THAT(TextSearch(expected).find_key_value_pairs(ConfigFormat::yaml, kYaml), IsEmpty()) << expected;
}

TEST(TextSearch, AddsTheKeyToALineIfItIsUnique) {
  auto matches = TextSearch("80").find_lines(kYaml);
  annotate_with_keys(matches, ConfigFormat::yaml, kYaml);
  EXPECT_THAT(described(matches), ElementsAre("2|  port: 8080|server.port"));
  const std::string_view small = R"({"a":80,"b":2})";
  matches = TextSearch("80").find_lines(small);
  annotate_with_keys(matches, ConfigFormat::json, small);
  EXPECT_THAT(described(matches), ElementsAre(R"(1|{"a":80,"b":2}|)"));
}

}  // namespace
}  // namespace cc
