#include "documents/keys/block_yaml.h"

#include <random>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "documents/formats/format.h"

namespace cc {
namespace {

using testing::ElementsAre;

std::vector<std::string> scan_block_keys(std::string_view content) {
  std::vector<std::string> out;
  const bool read = try_for_each_block_yaml_key(content, [&](const KeyPosition& key) {
    out.push_back(fmt::format("{}:{}:{}", key.line, key.segment_offset, key.path));
  });
  return read ? out : std::vector<std::string>{"needs a parser"};
}

// Reads the keys with a parser: flow mappings are not supported by the line reader.
std::vector<std::string> keys_by_parser(const std::string& content) {
  std::vector<std::string> out;
  for_each_key(ConfigFormat::yaml, content + "\n---\nlast: {one: 1}\n", [&](const KeyPosition& key) {
    out.push_back(fmt::format("{}:{}:{}", key.line, key.segment_offset, key.path));
  });
  out.resize(out.size() - std::min<std::size_t>(out.size(), 2));
  return out;
}

TEST(BlockYaml, ParsesCommonDocuments) {
  EXPECT_THAT(
      scan_block_keys(
          "# x\nserver:\n  port: 80 # y\n  'h.x':\n  - a: 1\n    b: \"x: y\"\n  - [a, b]\ntext: |\n  no: key\n80: x\n"),
      ElementsAre("2:0:server", "3:6:server.port", "4:6:server.h.x", "5:10:server.h.x[0]", "5:13:server.h.x[0].a",
                  "6:13:server.h.x[0].b", "7:10:server.h.x[1]", "7:13:server.h.x[1][0]", "7:13:server.h.x[1][1]",
                  "8:0:text", "10:0:[80]"));
  EXPECT_THAT(scan_block_keys("a: {b: 1}\n"), ElementsAre("needs a parser"));
}

// Combines lines in random order. If they are valid YAML, the line reader must return the same keys as a parser, or
// refuse the content.
TEST(BlockYaml, AgreesWithTheFullParserOrRejects) {
  const std::vector<std::string> chunks = {"a: 1",
                                           "b:",
                                           "c: text with words",
                                           "- x",
                                           "- d: 2",
                                           "-",
                                           "e: [p, q]",
                                           "f: []",
                                           "g: {h: 1}",
                                           "i: {}",
                                           "j: |",
                                           "k: >-",
                                           "# comment: 1",
                                           "",
                                           "l: 'it''s'",
                                           "m: \"a # b\"",
                                           "n: 'x",
                                           "y'",
                                           "o: &anchor",
                                           "p: *anchor",
                                           "<<: *anchor",
                                           "q: !tag v",
                                           "'r s': 3",
                                           "\"t:u\": 4",
                                           "7: v",
                                           "true: w",
                                           "http://x.y/z",
                                           "v: http://x",
                                           "- - z",
                                           "- - w: 5",
                                           "x : 6",
                                           "? complex",
                                           ": value",
                                           "- 'quoted'",
                                           "- \"k\": v",
                                           "---",
                                           "...",
                                           "y: a #b",
                                           "z: a# b",
                                           "plain more",
                                           "- [a, b]",
                                           "aa: [a, b,]",
                                           "bb: [\"a\"]",
                                           "cc:\t1",
                                           "-\tdd: 1",
                                           "ee: - f",
                                           "ff: \"\\\"x\"",
                                           "gg: 'a' # c"};
  std::mt19937 random(7);
  const auto pick = [&](std::size_t max) { return std::uniform_int_distribution<std::size_t>(0, max - 1)(random); };
  int compared = 0, by_block = 0;
  for (int i = 0; i < 15'000; ++i) {
    std::string content;
    std::size_t indent = 0;
    for (std::size_t line = 0; line < 2 + pick(6); ++line) {
      indent = pick(3) == 0 ? 2 * pick(4) : pick(2) == 0 ? indent + 2 : indent;
      content += std::string(indent, ' ') + chunks[pick(chunks.size())] + (pick(20) == 0 ? "\r\n" : "\n");
    }
    if (!validate_syntax(ConfigFormat::yaml, content)) continue;
    ++compared;
    const auto read = scan_block_keys(content);
    if (read == std::vector<std::string>{"needs a parser"}) continue;
    ++by_block;
    ASSERT_EQ(read, keys_by_parser(content)) << content;
  }
  EXPECT_GT(compared, 1000);
  EXPECT_GT(by_block, 500);
}

}  // namespace
}  // namespace cc
