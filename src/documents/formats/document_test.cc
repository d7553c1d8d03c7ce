#include "documents/formats/document.h"

#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "documents/keys/key_positions.h"

namespace cc {
namespace {

using Nodes = std::vector<std::string>;

// Lists each written key with the source of its value.
Nodes describe_nodes(ConfigFormat format, std::string_view content) {
  const Document document = parse_document(format, content).value();
  Nodes out;
  for_each_key(document, KeyWalk::written, [&](const KeyPosition& key) {
    if (key.depth != 0) out.push_back(fmt::format("{}@{}", key.path, document.slice(key.value->range)));
  });
  return out;
}

TEST(Document, HasTheByteRangeOfEachValue) {
  EXPECT_EQ(
      describe_nodes(ConfigFormat::yaml,
                     "\xEF\xBB\xBF订: &a !!str 单 # c\r\nl:\r\n- [x, \"😀\"]\r\n- *a\r\nb: |\r\n  t\r\n\r\nn:\r\n"),
      (Nodes{"订@单", "l@- [x, \"😀\"]\r\n- *a", "l[0]@[x, \"😀\"]", "l[0][0]@x", "l[0][1]@\"😀\"", "l[1]@*a",
             "b@|\r\n  t", "n@"}));
  EXPECT_EQ(describe_nodes(ConfigFormat::json, "\xEF\xBB\xBF{\"a\\\"\":1.10, \"b\": [null, \"\\\\\"]}"),
            (Nodes{"a\"@1.10", "b@[null, \"\\\\\"]", "b[0]@null", "b[1]@\"\\\\\""}));
  EXPECT_EQ(describe_nodes(ConfigFormat::toml, "\"é\" = 0x1F\nc = {d = \"ü\", e = -1_0.5}\n"),
            (Nodes{"é@0x1F", "c@{d = \"ü\", e = -1_0.5}", "c.d@\"ü\"", "c.e@-1_0.5"}));
  EXPECT_EQ(describe_nodes(ConfigFormat::properties, "a\\:b = x\\\n  y\nl[]=1, 2\n"),
            (Nodes{"a:b@x\\\n  y", "l[0]@1", "l[1]@2"}));
  EXPECT_EQ(describe_nodes(ConfigFormat::env, "export A = 'x' # c\nB=y z \n"), (Nodes{"A@'x'", "B@y z"}));
}

TEST(Document, KeepsTheTextOfAScalarBesideItsValue) {
  for (const auto& [text, kind, value] : {std::tuple("1.10", NodeKind::number, "1.10"),
                                          {"+.5", NodeKind::number, "0.5"},
                                          {"0644", NodeKind::number, "420"},
                                          {"0o17", NodeKind::number, "15"},
                                          {"089", NodeKind::number, "89"},
                                          {"1_000", NodeKind::number, "1000"},
                                          {"-.inf", NodeKind::number, "-Infinity"},
                                          {"True", NodeKind::boolean, "true"},
                                          {"~", NodeKind::null, ""},
                                          {"off", NodeKind::string, "off"},
                                          {"12:30", NodeKind::string, "12:30"},
                                          {"1.2.3", NodeKind::string, "1.2.3"}}) {
    const std::string content = fmt::format("[{}]", text);
    const Document document = parse_document(ConfigFormat::yaml, content).value();
    const DocumentNode& node = *document.roots.at(0)->children[0].value;
    EXPECT_EQ(std::tie(node.text, node.kind, node.value), std::tie(text, kind, value));
  }
}

TEST(Document, JoinsSurrogatePairsOnlyWhereTheyAreEscapes) {
  const Document document =
      parse_document(ConfigFormat::yaml, R"(["\ud83d\ude00 \\ud83d\\ude00", '\uD83D\uDE00', a\ud83d\ude00])").value();
  Nodes texts;
  for (const ChildNode& item : document.roots.at(0)->children)
    texts.emplace_back(item.value->text);
  EXPECT_EQ(texts, (Nodes{R"(😀 \ud83d\ude00)", R"(\uD83D\uDE00)", R"(a\ud83d\ude00)"}));
}

TEST(Document, HasOneRootForEachDocumentWithValues) {
  EXPECT_EQ(parse_document(ConfigFormat::yaml, "a: 1\n---\n---\nb: 2\n")->roots.size(), 2);
  EXPECT_EQ(parse_document(ConfigFormat::properties, "a=1\n#---\nb=2\n")->roots.size(), 2);
  EXPECT_TRUE(parse_document(ConfigFormat::text, "a")->roots.empty());
  EXPECT_TRUE(parse_document(ConfigFormat::yaml, "# nothing\n")->roots.empty());
}

}  // namespace
}  // namespace cc
